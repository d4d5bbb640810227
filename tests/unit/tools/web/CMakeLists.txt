systole_test(web_test SOURCES answers_test.cpp history_test.cpp metrics_test.cpp site_test.cpp USES web_server)
