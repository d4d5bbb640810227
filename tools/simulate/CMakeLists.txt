systole_library(simulate KIND outer SOURCES simulated_cluster.cpp what_if.cpp USES people_tools cib_xml scheduler)
