systole_library(mysql_protocol KIND outer
  SOURCES acknowledgers.cpp admin_request.cpp clients.cpp findings.cpp report.cpp promotion_rules.cpp record.cpp server_version.cpp sync_coordinator.cpp
          sync_admission.cpp sync_primary.cpp sync_proof.cpp sync_replica.cpp failover_readiness.cpp unit_summary.cpp
          replica_ranking.cpp dependencies.cpp source_report.cpp high_water.cpp
          demote.cpp drain.cpp follow.cpp lock.cpp promote.cpp record_access.cpp start.cpp stop.cpp sync_driver.cpp
  USES mysql_binlog base)
