systole_library(mysql_follower_sql KIND outer SOURCES accounts.cpp dialogue.cpp dump.cpp follower_port.cpp remotes.cpp source_server.cpp tables.cpp
  USES mysql_follower mysql_backup)
