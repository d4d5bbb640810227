systole_library(mysql_workers KIND outer
  SOURCES check_watch.cpp client_census.cpp client_probe.cpp definition_flush.cpp disk_check.cpp
          port_filter.cpp preflight.cpp profile_watch.cpp statement_log.cpp warm_up.cpp worker.cpp
  USES mysql_replication netlink tls)
systole_replaceable(port_filter.cpp worker.cpp)
