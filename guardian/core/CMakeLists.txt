systole_library(guardian SOURCES guardian.cpp protocol.cpp USES base)
