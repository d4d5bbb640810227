# `systole agent` in a network and mount namespace of its own.
add_test(NAME agents_standalone
  COMMAND ${reachable} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/standalone_test.py ${product}/sbin/systole)
set_tests_properties(agents_standalone PROPERTIES LABELS agents TIMEOUT 900 PROCESSORS 2 SKIP_RETURN_CODE 77)
