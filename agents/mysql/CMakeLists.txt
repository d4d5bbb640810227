foreach(folder binlog protocol policy store sql server workers jobs copy backup follower follower_sql lifecycle helper)
  add_subdirectory(${folder})
endforeach()
