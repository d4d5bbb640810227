# Pacemaker's tools. Those that agents call thousands of times a day are one static file, without libxml2. cibadmin is a part of `systole`.
systole_library(agent_tools KIND outer SOURCES arguments.cpp attrd_updater.cpp crm_attribute.cpp crm_node.cpp pacemakerd.cpp
  USES client)
systole_library(cibadmin_tool KIND outer SOURCES cibadmin.cpp USES agent_tools manager_client)
# A folder of their own: they must not clash with Pacemaker's in sbin.
systole_multicall(systole_agent_tools static main.cpp FILE lib/systole/systole-agent-tools FOLDER lib/systole/bin
  NAMES attrd_updater crm_attribute crm_master crm_node pacemakerd USES agent_tools)
# Agents look for all tools in that folder. These are Pacemaker's own, which work with crmd if they are installed.
foreach(tool crm_failcount crm_mon crm_resource crm_simulate stonith_admin)
  file(CREATE_LINK /usr/sbin/${tool} ${CMAKE_BINARY_DIR}/lib/systole/bin/${tool} SYMBOLIC)
  install(PROGRAMS ${CMAKE_BINARY_DIR}/lib/systole/bin/${tool} DESTINATION lib/systole/bin)
endforeach()
