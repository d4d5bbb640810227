# Only decides, so the simulator links it, too.
systole_library(settings_request KIND outer SOURCES settings_request.cpp USES config wire)

# init, invite, join, node, config, keygen, fence, reboot, alert and web.
systole_library(cluster_commands KIND outer
  SOURCES change_settings.cpp config_command.cpp fence.cpp init.cpp members.cpp
          pair_setup.cpp reboot.cpp alert_and_web.cpp standing_invitation.cpp
  USES agent_commands control invite mysql_commands settings_request)
target_compile_definitions(cluster_commands PRIVATE SYSTOLE_WEB=$<BOOL:${SYSTOLE_WEB}>)
