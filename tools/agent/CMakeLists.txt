# Runs and tests OCF agents and init scripts by hand: `systole agent` and `systole lsb-check`.
systole_library(agent_commands KIND shell
  SOURCES about_agent.cpp agent_test.cpp describe.cpp interrupt.cpp leaks.cpp lsb_check.cpp manager.cpp meta_data_rules.cpp one_call.cpp
          script_rules.cpp stand_ins.cpp verbs.cpp
  USES lsb io executor cib_xml agent_tools people_tools tools_child)
