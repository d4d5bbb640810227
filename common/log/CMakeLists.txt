systole_library(log SOURCES log.cpp USES base)
