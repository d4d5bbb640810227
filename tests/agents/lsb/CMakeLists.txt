# Init scripts and haresources in a network and mount namespace of their own.
add_test(NAME agents_lsb
  COMMAND ${reachable} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/lsb_test.py
          $<TARGET_FILE:systole_lsb> $<TARGET_FILE:systole_resource_d>)
set_tests_properties(agents_lsb PROPERTIES LABELS agents TIMEOUT 900 PROCESSORS 2 SKIP_RETURN_CODE 77)
