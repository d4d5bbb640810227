systole_library(mysql_record KIND outer
  SOURCES copy_request.cpp helper_state.cpp own_copy.cpp shared_record.cpp
  USES mysql_failover kit)
