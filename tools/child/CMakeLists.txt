systole_library(tools_child KIND outer SOURCES child.cpp USES subprocess kit)
