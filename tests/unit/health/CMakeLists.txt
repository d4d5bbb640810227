systole_test(health_test
  SOURCES backups_test.cpp failure_impact_test.cpp finding_test.cpp lag_test.cpp outages_test.cpp question_test.cpp readiness_test.cpp
          following_test.cpp rollout_test.cpp status_test.cpp
  USES status_commands chronicle)
