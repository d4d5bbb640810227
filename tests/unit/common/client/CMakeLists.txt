systole_test(client_test SOURCES stored_attribute_test.cpp
  USES client)
