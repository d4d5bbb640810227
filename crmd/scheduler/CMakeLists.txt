systole_library(scheduler
  SOURCES scheduler.cpp instances.cpp items.cpp nodes.cpp observe.cpp definition.cpp ban.cpp score.cpp colocate.cpp place.cpp
 promote.cpp graph.cpp actions.cpp recurring.cpp probe.cpp fence.cpp history.cpp notify.cpp order.cpp sets.cpp propagate.cpp
          node_health.cpp tickets.cpp shutdown_locks.cpp capacity.cpp migrate.cpp prune.cpp explain.cpp outcome.cpp
  USES cib_model pattern base)
