# Two commands turn two nodes with Debian's MariaDB into a pair. Needs root.
add_test(NAME mysql_create COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/create_test.py ${product})
set_tests_properties(mysql_create PROPERTIES COST 180 LABELS cluster TIMEOUT 1800)
add_test(NAME mysql_create_three COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/three_test.py ${product})
set_tests_properties(mysql_create_three PROPERTIES LABELS full TIMEOUT 900)
add_test(NAME mysql_living COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/living_test.py ${product})
set_tests_properties(mysql_living PROPERTIES COST 280 LABELS full TIMEOUT 1800)
add_test(NAME mysql_hanging_disk COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/hanging_disk_test.py ${product})
set_tests_properties(mysql_hanging_disk PROPERTIES COST 150 LABELS full TIMEOUT 1200)
