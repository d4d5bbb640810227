systole_library(mysql_replication_rules KIND outer SOURCES errors.cpp readers.cpp memory.cpp judge.cpp USES mysql_server base)
systole_library(agent_mysql-replication KIND outer
  SOURCES meta_data.cpp settings.cpp observe.cpp heartbeat.cpp publisher.cpp replication_agent.cpp
  USES mysql_replication_rules mysql_replication kit)
