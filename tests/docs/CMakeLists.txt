add_test(NAME docs_site COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/site_test.py)
set_tests_properties(docs_site PROPERTIES TIMEOUT 900)
