systole_library(listener KIND outer SOURCES listener.cpp USES base)
