systole_library(simulate KIND outer
  SOURCES crm_simulate.cpp date_time.cpp events.cpp interactive.cpp show_changes.cpp show_details.cpp show_graph.cpp show_scores.cpp
          show_status.cpp show_transition.cpp show_utilization.cpp what_if.cpp world.cpp world_events.cpp world_steps.cpp
  USES people_tools cib_xml scheduler)
