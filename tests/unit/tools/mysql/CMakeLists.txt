systole_test(mysql_commands_test
  SOURCES agreement_test.cpp applications_test.cpp force_test.cpp reseed_test.cpp setup_test.cpp switch_test.cpp upgrade_test.cpp
  USES mysql_commands)
