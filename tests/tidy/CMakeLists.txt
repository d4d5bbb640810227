add_test(NAME tidy COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_test COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)
set_tests_properties(tidy tidy_test PROPERTIES LABELS unit TIMEOUT 900)
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  add_test(NAME includes COMMAND nice ${CMAKE_CURRENT_SOURCE_DIR}/clang_checks.py includes ${CMAKE_BINARY_DIR})
  add_test(NAME clang_tidy COMMAND nice ${CMAKE_CURRENT_SOURCE_DIR}/clang_checks.py tidy ${CMAKE_BINARY_DIR})
  # Each uses all processors that other tests leave idle, so they need only one place among the running tests.
  set_tests_properties(includes clang_tidy PROPERTIES COST 1400 LABELS full TIMEOUT 14400 RESOURCE_LOCK static_checks)
endif()
