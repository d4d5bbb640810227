systole_test(mysql_rules_test
  SOURCES dialect_test.cpp gtid_test.cpp gtid_set_test.cpp relay_log_test.cpp mysql_log_test.cpp errant_test.cpp created_tables_test.cpp archive_summary_test.cpp judge_test.cpp election_test.cpp options_test.cpp
          apply_estimate_test.cpp blockers_test.cpp canary_test.cpp client_limit_test.cpp clients_test.cpp copy_limits_test.cpp event_states_test.cpp
          event_reporter_test.cpp requests_test.cpp restore_test.cpp record_test.cpp promotion_rules_test.cpp identity_test.cpp sync_coordinator_test.cpp sync_proof_test.cpp sync_release_test.cpp fencing_test.cpp comparison_test.cpp server_log_test.cpp failover_readiness_test.cpp variables_test.cpp working_set_test.cpp
          unproven_test.cpp high_water_test.cpp replica_ranking_test.cpp crash_doubts_test.cpp
  USES mysql_server cib_xml)
systole_test(mysql_settings_test SOURCES settings_test.cpp tls_test.cpp unsafe_settings_test.cpp credentials_test.cpp copy_test.cpp
  copy_places_test.cpp dependencies_test.cpp labels_test.cpp unit_test.cpp USES agent_mysql)
systole_test(mysql_record_test SOURCES connection_test.cpp cluster_manager_test.cpp stores_test.cpp USES mysql_store mysql_server mysql_sql)
systole_test(mysql_durability_test SOURCES durability_test.cpp disk_check_test.cpp USES agent_mysql)
systole_test(mysql_checks_test SOURCES checks_test.cpp USES agent_mysql)
systole_test(mysql_backup_test SOURCES backup_test.cpp USES mysql_backup)
systole_test(mysql_replay_test SOURCES replay_test.cpp USES mysql_follower_sql)
