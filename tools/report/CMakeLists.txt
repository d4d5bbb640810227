systole_library(report KIND outer SOURCES report.cpp secrets.cpp USES people_tools tools_child PkgConfig::re2)
