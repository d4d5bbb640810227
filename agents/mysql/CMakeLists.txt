foreach(folder binlog protocol policy store server jobs backup follower follower_sql lifecycle helper)
  add_subdirectory(${folder})
endforeach()
