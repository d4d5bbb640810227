systole_test(grow_test SOURCES hand_over_test.cpp USES grow)
