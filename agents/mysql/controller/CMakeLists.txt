systole_library(mysql_controller KIND outer
  SOURCES demote.cpp job_policy.cpp lock.cpp monitor.cpp promote.cpp records.cpp repair.cpp start.cpp stop.cpp supervisor.cpp
  USES mysql_failover)
