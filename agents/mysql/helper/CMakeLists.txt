systole_library(mysql_helper KIND outer
  SOURCES client_view.cpp drain_service.cpp helper.cpp instance.cpp long_start.cpp observer.cpp publisher.cpp repair_job.cpp
          session_watch.cpp watches.cpp
  USES mysql_instance)
