systole_library(process KIND outer SOURCES cgroup.cpp launch.cpp process.cpp USES base)
