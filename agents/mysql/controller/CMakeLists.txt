systole_library(mysql_controller KIND outer
  SOURCES demote.cpp promote.cpp records.cpp start.cpp stop.cpp supervisor.cpp
  USES mysql_failover)
