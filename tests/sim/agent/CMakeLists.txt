# The sanitizers replace some of the same functions, and a seed would take too long with them.
if(SYSTOLE_SANITIZE OR SYSTOLE_SANITIZE_THREADS)
  return()
endif()
systole_program(sim_agent outer
  SOURCES connection.cpp copy.cpp log_files.cpp machine.cpp main.cpp processes.cpp programs.cpp queries.cpp statements.cpp
          system_calls.cpp world.cpp
  USES sim_database_world agent_mysql)
foreach(function clock_gettime fcntl fsync fwrite getpid getrandom open ppoll rename setitimer setpriority socket statvfs syncfs
                 time unlink)
  target_link_options(sim_agent PRIVATE -Wl,--wrap=${function})
endforeach()
