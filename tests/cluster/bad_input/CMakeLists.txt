# Real daemons and tools on the loopback interface, without namespaces.
add_test(NAME bad_input COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bad_input.py ${CMAKE_BINARY_DIR})
set_tests_properties(bad_input PROPERTIES COST 60 LABELS cluster TIMEOUT 900)
