# The simulator runs thousands of clusters, and the sanitizers make it thirty times slower. So most seeds run in the build without them
# (see SYSTOLE_PRODUCT), and a build with sanitizers runs some of them as well.
file(GLOB sim_sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sim_sources EXCLUDE REGEX "/(main|availability|features|settings).cpp$")
systole_library(sim_world KIND simulator SOURCES ${sim_sources} USES controller cib_xml cib_sync membership guardian wire base)
systole_program(sim simulator SOURCES main.cpp availability.cpp features.cpp settings.cpp
  USES sim_world settings_request Threads::Threads)

# sim_seeds(NAME PROGRAM SHORT ALL OPTIONS…): the short run has the seeds up to SHORT. NAME_all has enough of them to take every rare
# branch, which the simulator checks.
function(sim_seeds name program short all)
  if(program MATCHES "/sim$") # sim_database always has one thread
    set(one_thread --jobs 1)
  endif()
  add_test(NAME ${name} COMMAND ${program} ${ARGN} --seeds 1..${short} --no-rare ${one_thread})
  add_computing_test(${name}_all 3600 ${program} ${ARGN} --seeds 1..${all})
endfunction()

# With one thread each, these tests run beside the clusters, which leave a part of the processors idle.
set(sim_tests)
if(NOT SYSTOLE_SANITIZE OR NOT product STREQUAL CMAKE_BINARY_DIR)
  add_test(NAME sim COMMAND ${product}/tests/sim/sim --seeds 1..1000 --jobs 1)
  sim_seeds(sim_core ${product}/tests/sim/sim 200 1000 --core)
  sim_seeds(sim_edits ${product}/tests/sim/sim 50 600 --edits)
  sim_seeds(sim_fencing ${product}/tests/sim/sim 80 600 --fencing --mode none)
  sim_seeds(sim_fencing_modes ${product}/tests/sim/sim 60 150 --fencing --no-rare)
  sim_seeds(sim_liar ${product}/tests/sim/sim 12 300 --liar)
  sim_seeds(sim_settings ${product}/tests/sim/sim 30 300 --settings)
  sim_seeds(sim_availability ${product}/tests/sim/sim 30 600 --availability)
  sim_seeds(sim_features ${product}/tests/sim/sim 20 300 --features)
  list(APPEND sim_tests sim sim_core sim_edits sim_fencing sim_fencing_modes sim_liar sim_settings sim_availability sim_features)
endif()
if(SYSTOLE_SANITIZE)
  add_test(NAME sim_checked COMMAND sim --seeds 1..100 --no-rare --jobs 1)
  add_test(NAME sim_checked_core COMMAND sim --core --seeds 1..20 --no-rare --jobs 1)
  add_test(NAME sim_checked_edits COMMAND sim --edits --seeds 1..10 --no-rare --jobs 1)
  add_test(NAME sim_checked_liar COMMAND sim --liar --seeds 1..10 --no-rare --jobs 1)
  list(APPEND sim_tests sim_checked sim_checked_liar sim_checked_core sim_checked_edits)
endif()
# Short stacks at each allocation: the sanitizer's bookkeeping would otherwise be the larger part of the run.
set_tests_properties(${sim_tests} PROPERTIES LABELS sim TIMEOUT 900
  ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=3:quarantine_size_mb=16")

add_test(NAME sim_mutants_texts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product} --texts)
add_computing_test(sim_mutants 14400 ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product})
