systole_library(mysql_follower KIND outer SOURCES follower.cpp replay.cpp USES mysql_policy)
