# Health checks. What can be tested without a server is apart, and so is the command line, which `systole` shares.
systole_library(endpoint_rules KIND outer SOURCES decision.cpp USES mysql_record mysql_server people_tools)
systole_library(endpoint_options KIND outer SOURCES options.cpp USES base)
systole_library(endpoint KIND outer SOURCES node_sampler.cpp USES endpoint_rules endpoint_options mysql_replication agent_commands Threads::Threads)
