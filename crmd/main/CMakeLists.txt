systole_program(crmd shell SOURCES main.cpp acl.cpp chronicle_keeper.cpp companion.cpp daemon.cpp deciders.cpp decision_keeper.cpp queries.cpp reload.cpp settings_files.cpp startup.cpp
  USES io guardian_acts controller cib_xml cib_store config net log)
target_compile_definitions(crmd PRIVATE SYSTOLE_VERSION="${PROJECT_VERSION}")
systole_link(crmd dynamic)
# Not in sbin: people start it through the service manager and talk to it through `systole`.
install(TARGETS crmd RUNTIME DESTINATION lib/systole)
