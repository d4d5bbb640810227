# Tests with nodes made of namespaces. They need root. Each has machines of its own, so that they can run at the
# same time.
add_test(NAME rig_test COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/rig/rig_test.py)
set_tests_properties(rig_test PROPERTIES LABELS cluster TIMEOUT 900)

set(demo ${CMAKE_CURRENT_SOURCE_DIR}/demo ${patient} --build)
add_test(NAME demo COMMAND ${demo} ${product} --prefix test-demo --logs ${CMAKE_BINARY_DIR}/demo-logs)
set_tests_properties(demo PROPERTIES COST 70 LABELS cluster TIMEOUT 900)
add_test(NAME demo_trixie COMMAND ${in_trixie} ${demo} ${product} --prefix test-t-demo --logs ${CMAKE_BINARY_DIR}/demo-logs-trixie)
set_tests_properties(demo_trixie PROPERTIES COST 70 LABELS all TIMEOUT 1800 SKIP_RETURN_CODE 77)

# A sabotaged demo must detect the lost data and fail.
foreach(kind async no-drain two-writers)
  add_test(NAME demo_notices_${kind} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/must_notice
    ${demo} ${CMAKE_BINARY_DIR} --prefix test-${kind} --logs ${CMAKE_BINARY_DIR}/demo-logs-${kind} --sabotage=${kind})
  set_tests_properties(demo_notices_${kind} PROPERTIES LABELS all TIMEOUT 900)
endforeach()
