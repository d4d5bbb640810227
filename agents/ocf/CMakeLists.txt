# One folder per agent; all of them in two programs.
file(GLOB agent_lists CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
list(SORT agent_lists)
foreach(list_file ${agent_lists})
  get_filename_component(folder ${list_file} DIRECTORY)
  add_subdirectory(${folder})
endforeach()

# Literally lib: OCF_ROOT is /usr/lib/ocf on every distribution.
set(agents_folder lib/ocf/resource.d/systole)
set(agents Dummy IPaddr Stateful mysql-endpoint ping)
set(database_agents mysql mysql-replication)
list(TRANSFORM agents PREPEND agent_ OUTPUT_VARIABLE agent_libraries)
list(TRANSFORM database_agents PREPEND agent_ OUTPUT_VARIABLE database_agent_libraries)
# The name mysql leads to the static program, which executes the other one (agents/kit/requests.hpp).
systole_multicall(systole_agents static agents.cpp FILE lib/systole/systole-agents FOLDER ${agents_folder} PREFIX ocf_ NAMES ${agents} mysql
  USES ${agent_libraries})
systole_multicall(systole_database_agents dynamic database_agents.cpp FILE lib/systole/systole-database-agents FOLDER ${agents_folder}
  PREFIX ocf_ NAMES mysql-replication USES ${database_agent_libraries})
add_dependencies(ocf_mysql systole_database_agents)

# The meta-data name this path.
install(FILES ../kit/resource-agent.dtd DESTINATION share/systole)

# Each agent writes its own manual page.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/man)
function(manual_pages program)
  foreach(name ${ARGN})
    set(page ${CMAKE_BINARY_DIR}/man/ocf_systole_${name}.7)
    add_custom_command(TARGET ${program} POST_BUILD
      COMMAND ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${program}> ${name} man > ${page} VERBATIM)
    install(FILES ${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man7)
  endforeach()
endfunction()
manual_pages(systole_agents ${agents})
manual_pages(systole_database_agents ${database_agents})
