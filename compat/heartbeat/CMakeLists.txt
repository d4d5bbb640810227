# The translation of Heartbeat's configuration, and Heartbeat's commands.
systole_library(heartbeat KIND outer
  SOURCES commands.cpp ha_cf.cpp ha_log.cpp haresources.cpp merge.cpp translate_nodes.cpp translate_resources.cpp
  USES control lsb net)
