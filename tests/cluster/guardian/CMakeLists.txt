add_test(NAME guardian_cluster
  COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/guardian_test.py $<TARGET_FILE:systole_guardian>)
set_tests_properties(guardian_cluster PROPERTIES COST 60 LABELS cluster TIMEOUT 900 SKIP_RETURN_CODE 77)
