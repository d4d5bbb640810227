file(GLOB cib_sync_sources CONFIGURE_DEPENDS *.cpp)
systole_library(cib_sync SOURCES ${cib_sync_sources} USES membership wire base)
