systole_test(resource_commands_test SOURCES add_test.cpp
  USES resource_commands)
