# The first library is for static programs, too: it needs neither libxml2 nor Boost.Process.
systole_library(client KIND outer SOURCES daemon_link.cpp stored_attribute.cpp tool.cpp USES wire os)
systole_replaceable(daemon_link.cpp stored_attribute.cpp)
target_compile_definitions(client PUBLIC SYSTOLE_VERSION="${PROJECT_VERSION}")
if(SYSTOLE_MANAGER)
  systole_library(manager_client KIND outer SOURCES cib_file.cpp manager.cpp USES client bzip2 cib_xml subprocess)
endif()
