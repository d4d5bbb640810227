# Systole's agents under another manager: real Pacemaker and Corosync on the rig. Needs root.
add_test(NAME pacemaker
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/pacemaker_test.py ${product})
add_test(NAME pacemaker_trixie COMMAND ${in_trixie} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/pacemaker_test.py ${product}
  --prefix test-t-pcmk --logs ${CMAKE_BINARY_DIR}/pacemaker-logs-trixie)
set_tests_properties(pacemaker PROPERTIES LABELS full TIMEOUT 900 SKIP_RETURN_CODE 77)
set_tests_properties(pacemaker_trixie PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME pacemaker_small_agents
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/small_agents_test.py ${product})
set_tests_properties(pacemaker_small_agents PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME pacemaker_address
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/address_test.py ${product})
set_tests_properties(pacemaker_address PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME pacemaker_create
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/create_test.py ${product})
set_tests_properties(pacemaker_create PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME pacemaker_readers
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/readers_test.py ${product})
set_tests_properties(pacemaker_readers PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME pacemaker_watchers
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/watchers_test.py ${product})
set_tests_properties(pacemaker_watchers PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME pacemaker_takeover
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/takeover_test.py ${product})
set_tests_properties(pacemaker_takeover PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME pacemaker_takeover_mysql
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/takeover_mysql_test.py ${product})
needs_mysql(pacemaker_takeover_mysql 8.0.33)
add_test(NAME pacemaker_takeover_mysql_trixie COMMAND ${in_trixie} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/takeover_mysql_test.py ${product}
  --prefix test-t-pcty --logs ${CMAKE_BINARY_DIR}/takeover-mysql-logs-trixie)
needs_mysql(pacemaker_takeover_mysql_trixie 8.0.33)
set_tests_properties(pacemaker_takeover_mysql pacemaker_takeover_mysql_trixie PROPERTIES SKIP_RETURN_CODE 77)
