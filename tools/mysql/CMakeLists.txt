# `systole mysql`. Its health checks are a program of their own, because they need the database's client library.
add_subdirectory(endpoint)
systole_library(mysql_commands KIND shell
  SOURCES client.cpp commands.cpp compare.cpp create.cpp datadir.cpp dropin.cpp join.cpp leave.cpp local_network.cpp
          own_server.cpp own_service.cpp password.cpp reseed.cpp restart.cpp setup.cpp setup_cib.cpp steps.cpp switch.cpp
          upgrade.cpp upgrade_plan.cpp versions.cpp
  USES agent_commands mysql_comparison mysql_record mysql_server config endpoint_options)
