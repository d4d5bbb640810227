systole_program(sim_rollout simulator SOURCES main.cpp USES sim_database_world control)

if(NOT SYSTOLE_SANITIZE OR NOT product STREQUAL CMAKE_BINARY_DIR)
  sim_seeds(sim_rollout ${product}/tests/sim/rollout/sim_rollout 22 440)
  set_tests_properties(sim_rollout PROPERTIES LABELS sim TIMEOUT 900)
endif()
