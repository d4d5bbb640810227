systole_test(control_test SOURCES what_if_test.cpp USES control grow)
