# Runs OCF agents by hand: `systole agent`.
systole_library(agent_commands KIND shell
  SOURCES one_call.cpp verbs.cpp
  USES lsb io executor manager_client)
