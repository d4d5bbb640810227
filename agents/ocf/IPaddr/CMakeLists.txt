systole_library(agent_IPaddr KIND outer SOURCES meta_data.cpp client_filter.cpp clients.cpp connections.cpp drain.cpp facts.cpp frames.cpp
 helper.cpp ipaddr.cpp link_socket.cpp options.cpp plan.cpp reachability.cpp resident.cpp rtnl.cpp tickler.cpp USES net netlink kit)
