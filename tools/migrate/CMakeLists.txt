# `systole import` and `systole grow`, and Heartbeat's commands. A cluster needs them once at most, so they are a program of their own.
systole_library(import_command KIND outer SOURCES import.cpp USES cluster_commands heartbeat)
systole_multicall(systole_migrate dynamic main.cpp FILE lib/systole/systole-migrate FOLDER lib/systole
  USES command_line grow import_command)
# For the package systole-heartbeat.
systole_installed_links(lib/systole/systole-migrate bin cl_status)
systole_installed_links(lib/systole/systole-migrate share/heartbeat hb_standby hb_takeover ha_log)
