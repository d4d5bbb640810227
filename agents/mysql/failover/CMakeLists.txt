systole_library(mysql_failover KIND outer
  SOURCES election.cpp fencing.cpp figures.cpp judge.cpp sync_coordinator.cpp news.cpp notice.cpp promotion.cpp record.cpp takeover.cpp
  USES mysql_binlog base)
