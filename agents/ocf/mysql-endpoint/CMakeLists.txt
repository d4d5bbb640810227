systole_library(agent_mysql-endpoint KIND outer SOURCES mysql_endpoint.cpp USES kit net)
