systole_library(mysql_backup KIND outer
  SOURCES archiver.cpp as_user.cpp backups.cpp plan.cpp row_copy.cpp side_server.cpp store.cpp table_copy.cpp
  USES mysql_copy openssl)
