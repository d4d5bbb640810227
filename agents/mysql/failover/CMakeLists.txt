systole_library(mysql_failover KIND outer
  SOURCES acknowledgers.cpp apply_estimate.cpp judge.cpp sync_coordinator.cpp sync_proof.cpp
          blockers.cpp canary.cpp copy_limits.cpp event_states.cpp findings.cpp
          news.cpp notice.cpp promotion.cpp record.cpp release.cpp takeover.cpp working_set.cpp
  USES mysql_binlog base)
