systole_library(report KIND outer SOURCES report.cpp secrets.cpp USES people_tools subprocess mysql_server libre2)
