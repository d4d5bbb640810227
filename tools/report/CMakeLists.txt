systole_library(report KIND outer SOURCES report.cpp secrets.cpp USES status_commands mysql_server libre2)
