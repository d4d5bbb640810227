systole_library(agent_ping KIND outer SOURCES asker.cpp options.cpp ping.cpp settings.cpp USES net kit)
