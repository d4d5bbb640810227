# Applications that use the right address, a wrong one, or a replica. Needs root.
set(known_clients ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/known_clients_test.py ${product})
add_test(NAME known_clients_in_short COMMAND ${known_clients} OnMariaDB -k wrong_address)
set_tests_properties(known_clients_in_short PROPERTIES LABELS cluster TIMEOUT 900)
foreach(part OnMariaDB OnMySQL)
  add_test(NAME known_clients_${part} COMMAND ${known_clients} ${part})
  set_tests_properties(known_clients_${part} PROPERTIES LABELS full TIMEOUT 1800)
endforeach()
