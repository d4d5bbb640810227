systole_library(io KIND shell
  SOURCES clock.cpp seal.cpp beats.cpp multicast.cpp links.cpp worker_thread.cpp agent_rules.cpp agent_call.cpp
          agents.cpp ipc_server.cpp peer_identity.cpp
 privileges.cpp service_manager.cpp pinger.cpp cgroups.cpp guardian_client.cpp
          confined.cpp
  USES subprocess wire config net log executor guardian Boost::headers libsodium Threads::Threads)
