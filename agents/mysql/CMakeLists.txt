foreach(folder binlog protocol policy store server jobs backup instance helper)
  add_subdirectory(${folder})
endforeach()
