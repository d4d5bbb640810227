foreach(folder sql binlog failover controller server record replication data_comparison copy)
  add_subdirectory(${folder})
endforeach()
