systole_library(mysql_replication KIND outer
  SOURCES events.cpp lost_tables.cpp mariadb_flavor.cpp mysql_flavor.cpp receipt_folder.cpp
          rejoin.cpp replication.cpp server.cpp sessions.cpp
  USES mysql_record mysql_server mysql_sql)
