systole_library(mysql_policy KIND outer
  SOURCES apply_estimate.cpp blockers.cpp canary.cpp comparison.cpp copy_limits.cpp event_states.cpp filed_request.cpp
          client_limit.cpp client_tracker.cpp init_file.cpp job_policy.cpp judge.cpp monitor.cpp event_reporter.cpp overview.cpp password.cpp repair.cpp requests.cpp
          crash_doubts.cpp restore.cpp upgrade_plan.cpp working_set.cpp unproven.cpp
  USES mysql_protocol)
