systole_test(client_test SOURCES stored_attribute_test.cpp
  USES client)
systole_test(manager_client_test SOURCES manager_test.cpp USES manager_client)
