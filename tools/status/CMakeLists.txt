# events, link status and verify.
systole_library(status_commands KIND outer
  SOURCES commands.cpp verify.cpp
  USES control)
