# The tools. Those that agents call thousands of times a day are one static file each, without libxml2; the others are for people.
systole_library(agent_tools KIND outer
  SOURCES arguments.cpp attrd_updater.cpp crm_attribute.cpp crm_node.cpp daemon_link.cpp program.cpp
          stored_attribute.cpp
  USES wire process base)
target_compile_definitions(agent_tools PUBLIC SYSTOLE_VERSION="${PROJECT_VERSION}")

# A folder of their own: they bear Pacemaker's names and must not clash with its tools in sbin.
set(tools_folder lib/systole/bin)
systole_multicall(systole_agent_tools static agent_tools.cpp FILE lib/systole/systole-agent-tools FOLDER ${tools_folder}
  NAMES attrd_updater crm_attribute crm_master crm_node USES agent_tools)

systole_library(people_tools KIND outer
  SOURCES add.cpp alert_commands.cpp certificates.cpp cib_file.cpp cibadmin.cpp commands.cpp continuity.cpp events.cpp failures.cpp fence_commands.cpp init.cpp invite.cpp join.cpp local_time.cpp resource_xml.cpp
 staged_files.cpp status.cpp status_show.cpp story.cpp
          verify.cpp
  USES agent_tools bzip2 cib_xml fencer scheduler config invite mysql_failover process)
target_compile_definitions(people_tools PRIVATE SYSTOLE_WEB=$<BOOL:${SYSTOLE_WEB}>)
add_subdirectory(agent)
add_subdirectory(alerts)
add_subdirectory(crmsh_pcs_support)
add_subdirectory(pacemaker_migration)
add_subdirectory(heartbeat)
add_subdirectory(http)
add_subdirectory(mysql)
add_subdirectory(report)
add_subdirectory(simulate)
add_subdirectory(top)
if(SYSTOLE_WEB)
  add_subdirectory(web)
endif()
systole_multicall(systole dynamic main_systole.cpp FILE sbin/systole FOLDER ${tools_folder} NAMES cibadmin
  USES people_tools agent_commands grow heartbeat mysql_commands report simulate)
