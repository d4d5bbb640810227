systole_library(fencer SOURCES devices.cpp fencer.cpp USES cib_model pattern base)
