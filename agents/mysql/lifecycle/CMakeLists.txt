systole_library(mysql_lifecycle KIND outer
  SOURCES apply_variables.cpp cluster.cpp launch.cpp next_start.cpp prepare.cpp server_tls.cpp sql_server.cpp upgrade.cpp
  USES mysql_copy)
