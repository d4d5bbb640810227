systole_library(controller
  SOURCES core.cpp core_chronicle.cpp core_fencing.cpp core_lease.cpp core_nodes.cpp core_requests.cpp core_witness.cpp decider.cpp leader.cpp leader_absent.cpp leader_chronicle.cpp leader_decisions.cpp leader_disks.cpp leader_fencing.cpp leader_requests.cpp run.cpp updates.cpp
  USES scheduler membership replica attributes chronicle executor fencer wire cib_model base)
