systole_library(mysql_binlog KIND outer
  SOURCES coordinates.cpp created_tables.cpp gtid.cpp gtid_set.cpp log_events.cpp receipt.cpp relay_log.cpp errant.cpp undo_file.cpp
  USES base)
