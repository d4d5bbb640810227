systole_library(mysql_helper KIND outer
  SOURCES client_view.cpp client_watch.cpp helper.cpp instance.cpp long_start.cpp observer.cpp publisher.cpp repair_job.cpp
          backup_jobs.cpp configuration_watch.cpp drain_service.cpp restore_job.cpp session_watch.cpp source_watch.cpp watches.cpp
  USES mysql_lifecycle mysql_follower_sql)
