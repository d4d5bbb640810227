systole_test(unit_fencer SOURCES fencer_test.cpp USES fencer)
