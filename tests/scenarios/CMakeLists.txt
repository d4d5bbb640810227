add_test(NAME scenarios COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/scenarios_test.py)
