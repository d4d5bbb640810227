systole_test(unit_ipaddr SOURCES clients_test.cpp drain_test.cpp dump_test.cpp plan_test.cpp probing_test.cpp resident_test.cpp wire_test.cpp USES agent_IPaddr)
