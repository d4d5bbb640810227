if(NOT SYSTOLE_SANITIZE_THREADS AND (NOT SYSTOLE_SANITIZE OR NOT product STREQUAL CMAKE_BINARY_DIR))
  sim_seeds(sim_agent ${product}/tests/sim/agent/sim_agent 25 200)
  set_tests_properties(sim_agent PROPERTIES LABELS sim TIMEOUT 900)
  add_test(NAME sim_agent_mutants_texts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product} --texts)
  add_computing_test(sim_agent_mutants 14400 ${CMAKE_CURRENT_SOURCE_DIR}/mutants --build ${product})
endif()

# The sanitizers replace some of the same functions, and a seed would take too long with them.
if(SYSTOLE_SANITIZE OR SYSTOLE_SANITIZE_THREADS)
  return()
endif()
systole_program(sim_agent outer
  SOURCES connection.cpp copy.cpp log_files.cpp machine.cpp main.cpp processes.cpp programs.cpp queries.cpp statements.cpp
          system_calls.cpp world.cpp
  USES sim_database_world agent_mysql)
foreach(function clock_gettime fcntl fsync fwrite getpid getrandom inotify_init1 open ppoll rename setitimer setpriority socket statvfs syncfs
                 time unlink)
  target_link_options(sim_agent PRIVATE -Wl,--wrap=${function})
endforeach()
