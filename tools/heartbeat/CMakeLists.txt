# `systole import`, which converts a Heartbeat configuration to Systole, and Heartbeat's commands.
systole_library(heartbeat KIND shell
  SOURCES commands.cpp ha_cf.cpp ha_log.cpp haresources.cpp import.cpp merge.cpp translate_nodes.cpp translate_resources.cpp
  USES mysql_commands people_tools lsb config)
# For the package systole-heartbeat.
systole_installed_links(sbin/systole bin cl_status)
systole_installed_links(sbin/systole share/heartbeat hb_standby hb_takeover ha_log)
