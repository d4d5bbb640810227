# Nodes made of namespaces; needs root.
add_test(NAME lasting COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/lasting.py ${product} Mounted)
set_tests_properties(lasting PROPERTIES COST 30 LABELS cluster TIMEOUT 900)
add_test(NAME lasting_failures COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/lasting.py ${product} Failures)
set_tests_properties(lasting_failures PROPERTIES COST 60 LABELS full TIMEOUT 900)
