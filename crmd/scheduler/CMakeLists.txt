systole_library(scheduler
  SOURCES scheduler.cpp instances.cpp items.cpp nodes.cpp observe.cpp migrated.cpp failures.cpp definition.cpp ban.cpp unstopped.cpp score.cpp colocate.cpp place.cpp place_order.cpp
          place_clone.cpp promote.cpp graph.cpp actions.cpp recurring.cpp probe.cpp fence.cpp history.cpp notify.cpp order.cpp order_probes.cpp order_sets.cpp sets.cpp propagate.cpp
          prune.cpp explain.cpp snapshot.cpp outcome.cpp
  USES cib_model pattern base)
