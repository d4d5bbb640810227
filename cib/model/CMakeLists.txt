systole_library(cib_model SOURCES at_time.cpp cluster_options.cpp configuration.cpp date.cpp digest.cpp lasting.cpp status.cpp USES base libmd)
