systole_library(controller
  SOURCES absent_nodes.cpp action_graph.cpp change_queue.cpp chronicle_exchange.cpp chronicle_writer.cpp
          cluster_info.cpp core.cpp decider.cpp disk_watch.cpp fencing.cpp forwarder.cpp leader.cpp
          leader_requests.cpp leader_state.cpp reexec.cpp relations.cpp status_writer.cpp transition_runner.cpp
          mark_exchange.cpp updates.cpp witness_rules.cpp
  USES scheduler membership cib_sync attributes chronicle executor fencer wire cib_model base)
