# The simulator runs thousands of clusters, and the sanitizers make it thirty times slower. So most seeds run in the build without them
# (see SYSTOLE_PRODUCT), and a build with sanitizers runs some of them as well.
file(GLOB sim_sources CONFIGURE_DEPENDS *.cpp)
systole_program(sim simulator SOURCES ${sim_sources}
  USES controller cib_xml replica membership guardian wire base Threads::Threads)

# sim_seeds(NAME PROGRAM SHORT ALL OPTIONS…): the short run has the seeds up to SHORT, and the full run adds the others.
function(sim_seeds name program short all)
  add_test(NAME ${name} COMMAND ${program} ${ARGN} --seeds 1..${short})
  math(EXPR next "${short} + 1")
  add_test(NAME ${name}_more COMMAND ${program} ${ARGN} --seeds ${next}..${all} --no-rare)
  set_tests_properties(${name}_more PROPERTIES LABELS full TIMEOUT 3600)
endfunction()

set(sim_tests)
if(NOT SYSTOLE_SANITIZE OR NOT product STREQUAL CMAKE_BINARY_DIR)
  add_test(NAME sim COMMAND ${product}/tests/sim/sim --seeds 1..1000)
  # These are enough seeds to take every rare branch, which the simulator checks.
  sim_seeds(sim_core ${product}/tests/sim/sim 400 1000 --core)
  sim_seeds(sim_edits ${product}/tests/sim/sim 150 600 --edits)
  sim_seeds(sim_fencing ${product}/tests/sim/sim 200 600 --fencing --mode none)
  add_test(NAME sim_fencing_modes COMMAND ${product}/tests/sim/sim --fencing --seeds 1..150 --no-rare)
  list(APPEND sim_tests sim sim_core sim_edits sim_fencing sim_fencing_modes)
endif()
if(SYSTOLE_SANITIZE)
  sim_seeds(sim_checked sim 25 100 --no-rare)
  sim_seeds(sim_checked_core sim 8 20 --core --no-rare)
  sim_seeds(sim_checked_edits sim 3 10 --edits --no-rare)
  list(APPEND sim_tests sim_checked sim_checked_core sim_checked_edits)
endif()
# Short stacks at each allocation: the sanitizer's bookkeeping would otherwise be the larger part of the run.
set_tests_properties(${sim_tests} PROPERTIES LABELS sim TIMEOUT 900 PROCESSORS 2
  ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=3:quarantine_size_mb=16")

add_test(NAME sim_mutants_texts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product} --texts)
add_test(NAME sim_mutants COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product})
set_tests_properties(sim_mutants PROPERTIES COST 1000 LABELS full TIMEOUT 7200)
