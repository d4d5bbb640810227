systole_test(unit_lsb SOURCES assignments_test.cpp codes_test.cpp header_test.cpp names_test.cpp positional_test.cpp USES lsb)
