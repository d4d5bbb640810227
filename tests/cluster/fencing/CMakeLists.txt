# Fencing with real daemons and databases. Needs root.
add_test(NAME fencing COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/fencing_test.py ${product})
set_tests_properties(fencing PROPERTIES COST 100 LABELS cluster TIMEOUT 1800)
add_test(NAME fencing_devices COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/devices_test.py ${product})
set_tests_properties(fencing_devices PROPERTIES COST 150 LABELS full TIMEOUT 1800)
add_test(NAME authority COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/authority_test.py ${product})
set_tests_properties(authority PROPERTIES COST 300 LABELS full TIMEOUT 3600)
add_test(NAME authority_short COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/authority_test.py ${product}
  FencedNode.test_the_survivors_configuration_stays)
set_tests_properties(authority_short PROPERTIES COST 20 LABELS cluster TIMEOUT 1800)
