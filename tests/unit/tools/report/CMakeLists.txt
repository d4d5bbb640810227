systole_test(report_test SOURCES secrets_test.cpp USES report)
