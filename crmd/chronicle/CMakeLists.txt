systole_library(chronicle SOURCES chronicle.cpp flapping.cpp services.cpp USES wire cib_model base)
