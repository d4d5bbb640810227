systole_library(mysql_jobs KIND outer SOURCES compare_process.cpp proxy.cpp runner.cpp USES mysql_workers)
