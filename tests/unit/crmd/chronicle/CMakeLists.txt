systole_test(chronicle_test SOURCES chronicle_test.cpp flapping_test.cpp services_test.cpp USES chronicle)
