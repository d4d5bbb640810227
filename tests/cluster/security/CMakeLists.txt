# Packet floods from a machine without the key. The address sanitizer keeps freed memory, so crmd may grow more with it.
# Its default quarantine is so large that the growth would depend on how many packets the machine gets through.
set(growth 4)
if(SYSTOLE_SANITIZE)
  set(growth 64)
endif()
add_test(NAME flood COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/flood_test.py ${CMAKE_BINARY_DIR} --prefix test-flood
  --logs ${CMAKE_BINARY_DIR}/flood-logs --seconds 3 --record 2 ${patient} --growth ${growth})
# Two floods at once would leave no time for heartbeats.
set_tests_properties(flood PROPERTIES LABELS cluster TIMEOUT 900 RESOURCE_LOCK floods
  ENVIRONMENT ASAN_OPTIONS=quarantine_size_mb=16)

# Which users may connect to crmd: a real daemon on the loopback interface, with the test's own users and groups.
add_test(NAME ipc_users COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/ipc_users_test.py ${CMAKE_BINARY_DIR})
set_tests_properties(ipc_users PROPERTIES LABELS cluster TIMEOUT 900)

# Intruders who take ports and names of sockets, and the rights of the health endpoint. It waits for several restarts.
add_test(NAME ports COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/ports_test.py ${CMAKE_BINARY_DIR})
set_tests_properties(ports PROPERTIES LABELS full TIMEOUT 900)

add_test(NAME mail_password COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/mail_test.py ${CMAKE_BINARY_DIR})
set_tests_properties(mail_password PROPERTIES LABELS full TIMEOUT 900)

add_test(NAME server_user COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/server_user_test.py ${product})
set_tests_properties(server_user PROPERTIES LABELS cluster TIMEOUT 900)

add_test(NAME privileges COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/privileges_test.py ${product})
set_tests_properties(privileges PROPERTIES COST 120 LABELS full TIMEOUT 1800)

add_test(NAME ansible_secrets COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/ansible_test.py)
set_tests_properties(ansible_secrets PROPERTIES LABELS all TIMEOUT 900)
