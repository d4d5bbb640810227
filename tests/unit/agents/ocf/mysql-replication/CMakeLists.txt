systole_test(mysql_replication_rules_test SOURCES errors_test.cpp judge_test.cpp memory_test.cpp readers_test.cpp
  USES mysql_replication_rules)
systole_test(mysql_replication_settings_test SOURCES settings_test.cpp USES agent_mysql-replication)
