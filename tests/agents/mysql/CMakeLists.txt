# Real servers on private datadirs, sockets and loopback addresses; the cluster's tools are scripts (tools/).
systole_library(mysql_rig KIND test SOURCES rig.cpp USES agent_mysql test_places GTest::gtest)
function(mysql_agent_test name)
  systole_test(${name} CONTAINED LABEL agents TIMEOUT 900 SOURCES ${name}.cpp USES mysql_rig)
  add_dependencies(${name} ocf_mysql)
endfunction()
mysql_agent_test(mysql_server_test)
mysql_agent_test(mysql_codes_test)
mysql_agent_test(mysql_secrets_test)
mysql_agent_test(mysql_tls_test)
mysql_agent_test(mysql_replication_test)
mysql_agent_test(mysql_failover_test)
mysql_agent_test(mysql_rejoin_test)
mysql_agent_test(mysql_rejoin_crash_test)
mysql_agent_test(mysql_copy_test)
mysql_agent_test(mysql_conversion_test)
mysql_agent_test(on_mysql_test)
mysql_agent_test(mysql_errors_test)
mysql_agent_test(mysql_upgrade_test)
mysql_agent_test(mysql_waits_test)
mysql_agent_test(mysql_requests_test)
mysql_agent_test(mysql_cures_test)
target_link_libraries(mysql_cures_test PRIVATE mysql_commands)

add_dependencies(on_mysql_test ocf_mysql-replication)
# The short run has one failover with a rejoin.
set_tests_properties(on_mysql_test PROPERTIES ENVIRONMENT "GTEST_FILTER=*rejoins_without_a_copy" SKIP_REGULAR_EXPRESSION "MySQL is not installed")
set_tests_properties(mysql_cures_test PROPERTIES ENVIRONMENT "GTEST_FILTER=*/MariaDB")
foreach(release ${mysql_releases})
  add_test(NAME on_mysql_${release} COMMAND ${contained} $<TARGET_FILE:on_mysql_test>)
  needs_mysql(on_mysql_${release} ${release})
  add_test(NAME mysql_cures_${release} COMMAND ${contained} $<TARGET_FILE:mysql_cures_test> --gtest_filter=*/MySQL)
  needs_mysql(mysql_cures_${release} ${release})
endforeach()
# These tests kill the rejoin at each of its steps, which takes minutes.
set_tests_properties(mysql_rejoin_crash_test PROPERTIES COST 300 LABELS full TIMEOUT 3600 ENVIRONMENT "GTEST_FILTER=*step*")
add_test(NAME mysql_rejoin_meddled_test COMMAND ${contained} $<TARGET_FILE:mysql_rejoin_crash_test> --gtest_filter=-*step*)
set_tests_properties(mysql_rejoin_meddled_test PROPERTIES LABELS agents TIMEOUT 900)
# These tests let each statement and each system call of an action fail once, which takes minutes.
set_tests_properties(mysql_errors_test PROPERTIES ENVIRONMENT "GTEST_FILTER=-EachCall.*")
add_test(NAME mysql_each_error_test COMMAND ${contained} $<TARGET_FILE:mysql_errors_test> --gtest_filter=EachCall.*)
set_tests_properties(mysql_each_error_test PROPERTIES LABELS full TIMEOUT 1800)
# This test kills a copy at each of its steps, which takes a minute.
set_tests_properties(mysql_copy_test PROPERTIES ENVIRONMENT "GTEST_FILTER=-*may_die_at_any_step*")
add_test(NAME mysql_copy_crash_test COMMAND ${contained} $<TARGET_FILE:mysql_copy_test> --gtest_filter=*may_die_at_any_step*)
set_tests_properties(mysql_copy_crash_test PROPERTIES LABELS full TIMEOUT 900)
# These tests download a plugin.
set_tests_properties(mysql_waits_test PROPERTIES ENVIRONMENT "GTEST_FILTER=-Encrypted*")
add_test(NAME mysql_encryption_test
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/with_key_plugin ${contained} $<TARGET_FILE:mysql_waits_test> --gtest_filter=Encrypted*)
set_tests_properties(mysql_encryption_test PROPERTIES LABELS full TIMEOUT 900)

# The agent without the step that applies received transactions before a promotion. It proves that the tests notice lost
# writes, and is never installed.
systole_program(mysql_nodrain outer SOURCES mysql_nodrain.cpp USES agent_mysql)
set_target_properties(mysql_nodrain PROPERTIES OUTPUT_NAME mysql-nodrain RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_dependencies(mysql_failover_test mysql_nodrain)
