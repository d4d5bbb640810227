# Runs OCF agents by hand: `systole agent`.
systole_library(agent_commands KIND shell
  SOURCES interrupt.cpp manager.cpp one_call.cpp verbs.cpp
  USES lsb io executor cib_xml agent_tools people_tools subprocess)
