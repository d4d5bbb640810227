set(crm_simulate ${product}/tests/conformance/crm_simulate/crm_simulate)
# Pacemaker's own scheduler cases, out of its source package, which apt-get fetches once.
add_test(NAME conformance
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/suite --binary ${crm_simulate} --folder ${CMAKE_BINARY_DIR}/conformance)
add_test(NAME conformance_production COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/suite --binary ${crm_simulate}
         --folder ${CMAKE_BINARY_DIR}/conformance --production)
# A sample of the cases must be planned alike with other names, and where Pacemaker is not installed.
foreach(way renamed alone)
  add_test(NAME conformance_${way} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/suite --binary ${crm_simulate}
           --folder ${CMAKE_BINARY_DIR}/conformance --${way} --every 8)
endforeach()
set_tests_properties(conformance conformance_production PROPERTIES LABELS conformance)
set_tests_properties(conformance_renamed conformance_alone PROPERTIES LABELS all)
set_tests_properties(conformance conformance_production conformance_renamed conformance_alone PROPERTIES COST 140 TIMEOUT 900 SKIP_RETURN_CODE 77 PROCESSORS 2
                     RESOURCE_LOCK conformance_cases) # the first of them fetches the cases
# Random clusters beside Debian's own crm_simulate: a short slice here, more by hand.
add_test(NAME conformance_differential
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/differential --binary ${crm_simulate} --seeds 1..40 --floor 97 --floor-3 92)
add_test(NAME conformance_events
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/differential --binary ${crm_simulate} --seeds 1..40 --events --floor 95 --floor-3 87)
add_test(NAME conformance_random_production
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/differential --binary ${crm_simulate} --seeds 1..40 --production --floor 95 --floor-3 87)
set_tests_properties(conformance_differential conformance_events conformance_random_production PROPERTIES LABELS conformance TIMEOUT 900 SKIP_RETURN_CODE 77)
# Configurations that people reported or posted, made smaller.
add_test(NAME conformance_decisions COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/decisions --binary ${crm_simulate})
set_tests_properties(conformance_decisions PROPERTIES LABELS conformance TIMEOUT 900)
