# Two commands turn two nodes with Debian's MariaDB into a pair. Needs root.
add_test(NAME mysql_create COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/create_test.py ${product})
set_tests_properties(mysql_create PROPERTIES COST 180 LABELS cluster TIMEOUT 1800)
add_test(NAME mysql_create_three COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/three_test.py ${product})
set_tests_properties(mysql_create_three PROPERTIES LABELS full TIMEOUT 900)
add_test(NAME mysql_living COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/living_test.py ${product})
set_tests_properties(mysql_living PROPERTIES COST 280 LABELS full TIMEOUT 1800)
add_test(NAME mysql_hanging_disk COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/hanging_disk_test.py ${product})
set_tests_properties(mysql_hanging_disk PROPERTIES COST 150 LABELS full TIMEOUT 1200)
add_test(NAME incidents_in_short COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/incidents_test.py ${product} --busy
  address_does_not_move only_the_replica_is_locked_out invalid_option_is_repaired network_blocks_another_address)
set_tests_properties(incidents_in_short PROPERTIES COST 90 LABELS cluster TIMEOUT 1200)
add_test(NAME incidents COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/incidents_test.py ${product})
set_tests_properties(incidents PROPERTIES COST 600 LABELS full RUN_SERIAL ON TIMEOUT 3600)
