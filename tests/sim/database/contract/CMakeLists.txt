# The same tests for the simulator's servers, MariaDB and MySQL.
systole_test(server_contract_test CONTAINED LABEL agents
  SOURCES fake_servers.cpp real_servers.cpp server_contract_test.cpp USES mysql_rig sim_database_world)
set_tests_properties(server_contract_test PROPERTIES ENVIRONMENT "GTEST_FILTER=-*/MySQL")
foreach(release ${mysql_releases})
  add_test(NAME server_contract_mysql_${release} COMMAND ${contained} $<TARGET_FILE:server_contract_test> --gtest_filter=*/MySQL)
  needs_mysql(server_contract_mysql_${release} ${release})
endforeach()
set_tests_properties(server_contract_mysql_8.4.2 PROPERTIES LABELS full)
