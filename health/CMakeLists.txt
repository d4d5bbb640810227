systole_library(health KIND outer
  SOURCES backups.cpp failure_impact.cpp database.cpp failures.cpp finding.cpp following.cpp incidents.cpp outages.cpp readiness.cpp sent_keys.cpp simulated_cluster.cpp
          requests.cpp rollout.cpp status.cpp status_text.cpp
  USES cib_xml config fencer scheduler mysql_policy os wire)
