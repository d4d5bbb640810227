systole_library(control KIND outer
  SOURCES commands.cpp requests.cpp what_if.cpp
  USES health manager_client)
