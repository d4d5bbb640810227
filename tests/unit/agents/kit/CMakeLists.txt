systole_test(unit_kit SOURCES agent_test.cpp resident_test.cpp rights_test.cpp table_test.cpp values_test.cpp attributes_test.cpp help_test.cpp logging_test.cpp overtime_test.cpp trusted_folder_test.cpp
  USES kit)
