# People are told what happens, by mail, webhook and an alert agent of Pacemaker. Needs root.
add_test(NAME alerts COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/alerts_test.py ${product} -k power_failure)
set_tests_properties(alerts PROPERTIES LABELS cluster TIMEOUT 900)
add_test(NAME alerts_outages COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/alerts_test.py ${product} -k outages)
set_tests_properties(alerts_outages PROPERTIES LABELS full TIMEOUT 1800)
add_test(NAME alerts_incidents COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/incidents.py ${product})
set_tests_properties(alerts_incidents PROPERTIES COST 400 LABELS all TIMEOUT 3600)
