# Addresses for readers and health checks over HTTP, on two nodes with MariaDB. Needs root.
add_test(NAME readers COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/readers_test.py ${product})
set_tests_properties(readers PROPERTIES COST 70 LABELS cluster TIMEOUT 900)
add_test(NAME watchers COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/watchers_test.py ${product})
set_tests_properties(watchers PROPERTIES LABELS all TIMEOUT 900)
