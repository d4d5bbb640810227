foreach(folder binlog protocol policy store server jobs backup follower source instance helper)
  add_subdirectory(${folder})
endforeach()
