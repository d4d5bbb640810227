systole_library(agent_ping KIND outer SOURCES meta_data.cpp address.cpp asker.cpp names.cpp options.cpp ping.cpp settings.cpp USES icmp kit)
