# The same tests for the simulator's servers and for MariaDB.
systole_test(server_contract_test CONTAINED LABEL agents
  SOURCES fake_servers.cpp real_servers.cpp server_contract_test.cpp USES mysql_rig sim_database_world)
