systole_library(agent_IPaddr KIND outer SOURCES meta_data.cpp clients.cpp cloned.cpp connections.cpp facts.cpp frames.cpp helper.cpp ipaddr.cpp link_socket.cpp
  namespace.cpp neighbours.cpp netlink.cpp options.cpp plan.cpp probing.cpp resident.cpp rtnl.cpp share.cpp share_rules.cpp tickler.cpp USES libnl kit)
