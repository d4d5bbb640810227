systole_test(cluster_commands_test SOURCES founding_test.cpp import_test.cpp
  USES cluster_commands)
