systole_test(unit_ping SOURCES asker_test.cpp settings_test.cpp options_test.cpp names_test.cpp USES agent_ping)
