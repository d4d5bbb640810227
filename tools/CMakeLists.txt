# The program `systole`. Each folder is a group of its commands.
foreach(folder agent cluster help migrate mysql report resources status top)
  add_subdirectory(${folder})
endforeach()
systole_multicall(systole dynamic main.cpp FILE sbin/systole FOLDER lib/systole/bin NAMES cibadmin
  USES agent_commands cibadmin_tool cluster_commands command_line mysql_commands report resource_commands status_commands)
