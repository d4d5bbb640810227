systole_library(guardian_acts KIND outer
  SOURCES processes.cpp teardown.cpp watchdog.cpp lease_file.cpp lease_filter.cpp filter_rules.cpp
 server.cpp
  USES guardian netlink os log base)

# Static, like the agents: locked in memory it is small, and nothing has to be loaded when the disk is in trouble.
systole_program(systole_guardian outer SOURCES main.cpp USES guardian_acts)
target_compile_definitions(systole_guardian PRIVATE SYSTOLE_VERSION="${PROJECT_VERSION}")
set_target_properties(systole_guardian PROPERTIES OUTPUT_NAME systole-guardian)
systole_link(systole_guardian static)
# Beside crmd, which starts it.
install(TARGETS systole_guardian RUNTIME DESTINATION lib/systole)
