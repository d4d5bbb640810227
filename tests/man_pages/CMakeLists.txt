# Compares the manual pages and the completion with the programs' --help.
add_test(NAME manual COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py ${CMAKE_SOURCE_DIR}
  $<TARGET_FILE:systole> $<TARGET_FILE:systole_web> $<TARGET_FILE:crmd> $<TARGET_FILE:systole_guardian> $<TARGET_FILE:systole_pacemaker_ipc> $<TARGET_FILE:systole_lsb>
  $<TARGET_FILE:systole_resource_d> $<TARGET_FILE:cibadmin> $<TARGET_FILE:crm_attribute> $<TARGET_FILE:crm_master>
  $<TARGET_FILE:attrd_updater> $<TARGET_FILE:crm_node>)
set_tests_properties(manual PROPERTIES LABELS unit TIMEOUT 900)
