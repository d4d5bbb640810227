# Fencing with real daemons and databases. Needs root.
add_test(NAME fencing COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/fencing_test.py ${product})
set_tests_properties(fencing PROPERTIES COST 100 LABELS cluster TIMEOUT 1800)
add_test(NAME fencing_devices COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/devices_test.py ${product})
set_tests_properties(fencing_devices PROPERTIES COST 150 LABELS full TIMEOUT 1800)
add_test(NAME authority COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/authority_test.py ${product})
set_tests_properties(authority PROPERTIES COST 300 LABELS full TIMEOUT 3600)
