systole_library(mysql_comparison KIND outer SOURCES comparison.cpp USES base)
