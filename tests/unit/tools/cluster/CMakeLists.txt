systole_test(cluster_commands_test SOURCES founding_test.cpp import_test.cpp
  USES cluster_commands)
systole_test(settings_request_test SOURCES settings_request_test.cpp USES settings_request)
