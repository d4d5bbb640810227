add_test(NAME agents_ping COMMAND ${reachable} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/ping_test.py
          ${product}/lib/ocf/resource.d/systole/ping)
set_tests_properties(agents_ping PROPERTIES LABELS agents TIMEOUT 900 SKIP_RETURN_CODE 77)
