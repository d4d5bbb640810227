systole_library(control KIND outer
  SOURCES commands.cpp what_if.cpp
  USES health manager_client)
