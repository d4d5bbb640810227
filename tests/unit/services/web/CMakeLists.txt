systole_test(web_test SOURCES answers_test.cpp history_test.cpp load_test.cpp metrics_test.cpp site_test.cpp USES web_server)
systole_test(health_checks_test SOURCES https_test.cpp options_test.cpp parameters_test.cpp service_test.cpp
  USES web_server check_options agent_mysql-endpoint)
