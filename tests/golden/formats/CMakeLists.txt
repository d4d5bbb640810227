systole_test(formats_test SOURCES formats_test.cpp USES io cib_store health mysql_backup mysql_follower mysql_store)
