# The simulator runs thousands of clusters, and the sanitizers make it thirty times slower. So most seeds run in the build without them
# (see SYSTOLE_PRODUCT), and a build with sanitizers runs some of them as well.
file(GLOB sim_sources CONFIGURE_DEPENDS *.cpp)
add_executable(sim ${sim_sources})
target_link_libraries(sim PRIVATE house controller cib_xml replica membership guardian wire base Threads::Threads)
systole_compile_as(sim core)

set(sim_tests)
if(NOT SYSTOLE_SANITIZE OR NOT product STREQUAL CMAKE_BINARY_DIR)
  add_test(NAME sim COMMAND ${product}/tests/sim/sim --seeds 1..1000)
  add_test(NAME sim_core COMMAND ${product}/tests/sim/sim --core --seeds 1..1000)
  add_test(NAME sim_edits COMMAND ${product}/tests/sim/sim --edits --seeds 1..600)
  add_test(NAME sim_fencing COMMAND ${product}/tests/sim/sim --fencing --mode none --seeds 1..600)
  add_test(NAME sim_fencing_modes COMMAND ${product}/tests/sim/sim --fencing --seeds 1..150 --no-rare)
  list(APPEND sim_tests sim sim_core sim_edits sim_fencing sim_fencing_modes)
endif()
if(SYSTOLE_SANITIZE)
  add_test(NAME sim_checked COMMAND sim --seeds 1..100 --no-rare)
  add_test(NAME sim_checked_core COMMAND sim --core --seeds 1..20 --no-rare)
  add_test(NAME sim_checked_edits COMMAND sim --edits --seeds 1..10 --no-rare)
  list(APPEND sim_tests sim_checked sim_checked_core sim_checked_edits)
endif()
# Short stacks at each allocation: the sanitizer's bookkeeping would otherwise be the larger part of the run.
set_tests_properties(${sim_tests} PROPERTIES LABELS sim TIMEOUT 900 PROCESSORS 2
  ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=3:quarantine_size_mb=16")

add_test(NAME sim_mutants_texts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product} --texts)
add_test(NAME sim_mutants COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product})
set_tests_properties(sim_mutants PROPERTIES COST 800 LABELS full TIMEOUT 3600)
