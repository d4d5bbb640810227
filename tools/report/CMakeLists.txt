systole_library(report KIND outer SOURCES report.cpp secrets.cpp USES people_tools kit PkgConfig::re2)
