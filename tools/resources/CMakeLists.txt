# add and remove.
systole_library(resource_commands KIND outer
  SOURCES add.cpp
  USES control)
