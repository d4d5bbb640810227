systole_test(import_command_test SOURCES import_test.cpp USES import_command)
