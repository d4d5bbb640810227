systole_library(mysql_store KIND outer
  SOURCES cluster_manager.cpp copy_request.cpp own_copy.cpp archives.cpp state_file.cpp
  USES mysql_policy kit client)
