systole_library(subprocess KIND shell SOURCES subprocess.cpp USES process kit Boost::headers Threads::Threads)
# Since Boost 1.86, Boost.Process is no longer only headers.
if(Boost_VERSION VERSION_GREATER_EQUAL 1.86)
  find_package(Boost REQUIRED CONFIG COMPONENTS process)
  target_link_libraries(subprocess PRIVATE Boost::process)
endif()
