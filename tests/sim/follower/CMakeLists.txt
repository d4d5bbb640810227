systole_test(sim_follower_test SOURCES follower_test.cpp USES mysql_follower)
