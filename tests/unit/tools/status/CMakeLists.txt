systole_test(status_commands_test SOURCES events_test.cpp verify_test.cpp
  USES status_commands)
