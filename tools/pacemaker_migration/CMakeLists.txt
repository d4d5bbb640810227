# `systole grow`: moves a running cluster to Pacemaker, or back.
systole_library(grow KIND shell SOURCES grow.cpp hand_over.cpp USES agent_commands people_tools config cib_xml simulate)
