systole_test(tools_test
  SOURCES add_test.cpp arguments_test.cpp attribute_tools_test.cpp cibadmin_test.cpp continuity_test.cpp events_test.cpp founding_test.cpp status_test.cpp verify_test.cpp xml_bits_test.cpp
  USES people_tools)
