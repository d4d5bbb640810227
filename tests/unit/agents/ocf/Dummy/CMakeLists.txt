systole_test(unit_dummy SOURCES dummy_test.cpp stateful_test.cpp USES agent_Dummy agent_Stateful)
