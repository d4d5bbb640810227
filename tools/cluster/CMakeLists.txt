# init, invite, join, keygen, import, fence, alert and web.
systole_library(cluster_commands KIND outer
  SOURCES fence.cpp import.cpp init.cpp invite.cpp join.cpp services.cpp
  USES control heartbeat invite mysql_commands)
target_compile_definitions(cluster_commands PRIVATE SYSTOLE_WEB=$<BOOL:${SYSTOLE_WEB}>)
