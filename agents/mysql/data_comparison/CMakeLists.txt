systole_library(mysql_comparison KIND outer SOURCES comparison.cpp comparison_sql.cpp USES base)
