systole_library(os KIND outer
  SOURCES accounts.cpp capabilities.cpp cgroup.cpp child.cpp exec_context.cpp files.cpp folders.cpp interrupt.cpp launch.cpp
          local_time.cpp process.cpp restrictions.cpp staged_files.cpp worker.cpp
  USES base)
systole_library(subprocess KIND shell SOURCES subprocess.cpp USES os Boost::headers Threads::Threads)
if(NOT SYSTOLE_MANAGER)
  set_target_properties(subprocess PROPERTIES EXCLUDE_FROM_ALL ON)
elseif(Boost_VERSION VERSION_GREATER_EQUAL 1.86)  # Boost.Process is no longer only headers
  find_package(Boost REQUIRED CONFIG COMPONENTS process)
  target_link_libraries(subprocess PRIVATE Boost::process)
endif()
systole_replaceable(capabilities.cpp child.cpp worker.cpp)
