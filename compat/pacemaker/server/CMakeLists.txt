systole_program(systole_pacemaker_ipc shell SOURCES main.cpp crmd_connection.cpp qb_server.cpp
  USES pacemaker_protocol io log libqb)
target_compile_definitions(systole_pacemaker_ipc PRIVATE SYSTOLE_VERSION="${PROJECT_VERSION}")
set_target_properties(systole_pacemaker_ipc PROPERTIES OUTPUT_NAME systole-pacemaker-ipc)
systole_link(systole_pacemaker_ipc dynamic)
install(TARGETS systole_pacemaker_ipc RUNTIME DESTINATION lib/systole)
