systole_test(cib_sync_test SOURCES cib_sync_test.cpp USES cib_sync membership wire base)
