systole_library(mysql_binlog KIND outer
  SOURCES gtid.cpp gtid_set.cpp history.cpp log_events.cpp mysql_log.cpp archive_summary.cpp relay_log.cpp errant.cpp
          transactions.cpp
  USES base libsodium)
