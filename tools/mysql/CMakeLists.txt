# `systole mysql`.
systole_library(mysql_commands KIND shell
  SOURCES check.cpp client.cpp commands.cpp applications.cpp create.cpp datadir.cpp dropin.cpp join.cpp leave.cpp own_server.cpp
          password.cpp request.cpp reseed.cpp restart.cpp setup.cpp setup_cib.cpp steps.cpp switch.cpp upgrade.cpp
          adoption.cpp fix.cpp variable_check.cpp versions.cpp
          backup.cpp cutover.cpp restore.cpp source_setup.cpp
  USES agent_commands check_options control mysql_follower_sql)
