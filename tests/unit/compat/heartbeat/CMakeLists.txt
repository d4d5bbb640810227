systole_test(heartbeat_test SOURCES files_test.cpp merge_test.cpp samples_test.cpp
  USES import_command)
