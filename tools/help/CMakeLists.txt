systole_library(command_line KIND outer SOURCES command_line.cpp USES client)
