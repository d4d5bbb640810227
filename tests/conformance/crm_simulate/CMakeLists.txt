# A crm_simulate with Pacemaker's options and output and our scheduler, so that Pacemaker's own cases can judge the scheduler.
systole_library(pacemaker_simulation KIND outer
  SOURCES crm_simulate.cpp date_time.cpp events.cpp show_changes.cpp show_details.cpp show_graph.cpp show_scores.cpp show_status.cpp
          show_transition.cpp show_utilization.cpp snapshot.cpp world.cpp world_events.cpp
  USES control agent_tools)
systole_program(crm_simulate outer SOURCES main.cpp USES pacemaker_simulation)
systole_test(crm_simulate_test SOURCES crm_simulate_test.cpp events_test.cpp show_test.cpp USES pacemaker_simulation)
