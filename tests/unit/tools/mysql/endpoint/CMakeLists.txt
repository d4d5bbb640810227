systole_test(endpoint_rules_test SOURCES question_test.cpp lag_test.cpp decision_test.cpp options_test.cpp USES endpoint_rules endpoint_options)
systole_test(endpoint_service_test SOURCES service_test.cpp https_test.cpp parameters_test.cpp
  USES endpoint web_server agent_mysql-endpoint)
