systole_library(mysql_record KIND outer
  SOURCES copy_request.cpp own_copy.cpp receipts.cpp state_file.cpp cluster_manager.cpp
  USES mysql_controller kit)
