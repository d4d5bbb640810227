systole_library(mysql_record KIND outer
  SOURCES copy_request.cpp helper_state.cpp own_copy.cpp cluster_manager.cpp
  USES mysql_controller kit)
