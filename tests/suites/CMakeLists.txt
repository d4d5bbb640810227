add_test(NAME suite_test COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/suite_test.py)
# A build that has only sanitized programs lacks the long runs of the simulators, which the table names.
if(NOT SYSTOLE_SANITIZE OR NOT product STREQUAL CMAKE_BINARY_DIR)
  add_test(NAME suite_table COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/suite check ${CMAKE_BINARY_DIR})
endif()
