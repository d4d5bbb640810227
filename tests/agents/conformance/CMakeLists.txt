# The common behaviour of all agents, as other programs expect it.
add_test(NAME agents_conformance
  COMMAND ${reachable} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/conformance_test.py
          ${product}/lib/ocf/resource.d/systole)
set_tests_properties(agents_conformance PROPERTIES LABELS agents TIMEOUT 900)
