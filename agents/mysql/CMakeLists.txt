foreach(folder sql binlog failover server record replication data_comparison copy)
  add_subdirectory(${folder})
endforeach()
