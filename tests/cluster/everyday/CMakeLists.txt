# Needs root.
add_test(NAME everyday_commands COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/everyday_test.py ${product})
set_tests_properties(everyday_commands PROPERTIES COST 60 LABELS cluster TIMEOUT 900)
