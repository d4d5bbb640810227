# Nodes made of namespaces; needs root.
add_test(NAME pacemaker_tools COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/pacemaker_tools.py ${CMAKE_BINARY_DIR})
set_tests_properties(pacemaker_tools PROPERTIES COST 60 LABELS cluster TIMEOUT 900 RESOURCE_LOCK floods)
add_test(NAME pacemaker_features COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/pacemaker_features.py ${CMAKE_BINARY_DIR})
set_tests_properties(pacemaker_features PROPERTIES COST 230 LABELS all TIMEOUT 900)
