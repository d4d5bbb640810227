systole_library(control KIND outer
  SOURCES commands.cpp requests.cpp rollout.cpp what_if.cpp
  USES health manager_client)
