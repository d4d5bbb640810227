systole_test(alerts_test SOURCES commands_test.cpp schedule_test.cpp message_test.cpp programs_test.cpp reporter_test.cpp USES alert_rules cluster_commands)
# Simulating a whole night takes long.
set_tests_properties(alerts_test PROPERTIES ENVIRONMENT "GTEST_FILTER=-*all_night*")
add_test(NAME alerts_night_test COMMAND alerts_test --gtest_filter=*all_night*)
set_tests_properties(alerts_night_test PROPERTIES LABELS all TIMEOUT 900)
