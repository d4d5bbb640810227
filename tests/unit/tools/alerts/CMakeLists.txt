systole_test(alerts_test SOURCES commands_test.cpp schedule_test.cpp message_test.cpp programs_test.cpp reporter_test.cpp USES alert_rules)
