systole_library(mysql_replication KIND outer
  SOURCES dangers.cpp events.cpp lost_tables.cpp mapped_file.cpp plain_replication.cpp receipt_folder.cpp
          rejoin.cpp rejoin_mark.cpp replication.cpp server.cpp sessions.cpp
  USES mysql_record mysql_server mysql_sql)
