systole_test(simulate_test SOURCES what_if_test.cpp USES simulate grow)
