systole_test(sim_follower_test LABEL sim SOURCES follower_test.cpp USES mysql_follower)
