foreach(folder binlog protocol policy store server jobs instance helper)
  add_subdirectory(${folder})
endforeach()
