systole_library(control KIND outer
  SOURCES commands.cpp requests.cpp rollout.cpp what_if.cpp
  USES config health manager_client)
