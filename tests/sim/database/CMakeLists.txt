# Like tests/sim: most seeds run without sanitizers.
file(GLOB database_sources CONFIGURE_DEPENDS *.cpp)
list(FILTER database_sources EXCLUDE REGEX /main.cpp$)
systole_library(sim_database_world KIND simulator SOURCES ${database_sources} USES mysql_policy sim_world)
systole_program(sim_database simulator SOURCES main.cpp USES sim_database_world)

set(sim_tests)
if(NOT SYSTOLE_SANITIZE OR NOT product STREQUAL CMAKE_BINARY_DIR)
  sim_seeds(sim_database ${product}/tests/sim/database/sim_database 200 2000)
  sim_seeds(sim_database_mysql ${product}/tests/sim/database/sim_database 60 2000 --server mysql)
  add_computing_test(sim_database_sweep 3600 ${product}/tests/sim/database/sim_database --sweep --seeds 1..150)
  list(APPEND sim_tests sim_database sim_database_mysql)
endif()
if(SYSTOLE_SANITIZE)
  add_test(NAME sim_database_checked COMMAND sim_database --seeds 1..20 --no-rare)
  list(APPEND sim_tests sim_database_checked)
endif()
set_tests_properties(${sim_tests} PROPERTIES LABELS sim TIMEOUT 900
  ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=3:quarantine_size_mb=16")

add_test(NAME sim_database_mutants_texts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product} --texts)
add_computing_test(sim_database_mutants 14400 ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product})
