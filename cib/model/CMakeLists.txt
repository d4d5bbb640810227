systole_library(cib_model SOURCES at_time.cpp configuration.cpp date.cpp digest.cpp lasting.cpp options.cpp status.cpp USES base libmd)
