# Systole: OCF resource agents and a compact cluster resource manager.
# This file has the options and adds the folders; each folder is one target and lists what it uses. docs/guides/building.md is the guide.
cmake_minimum_required(VERSION 4.4)
project(systole VERSION 1.0.0 LANGUAGES CXX)

set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "Systole needs GCC ${oldest_GNU} or Clang ${oldest_Clang}, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Remove ${CMAKE_BINARY_DIR}, and see docs/guides/building.md.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

include(CMakeDependentOption)
option(SYSTOLE_MANAGER "Build crmd and the command line; OFF builds the agents alone" ON)
cmake_dependent_option(SYSTOLE_WEB "Build the web page, the metrics and the health checks" ON SYSTOLE_MANAGER OFF)
cmake_dependent_option(BUILD_TESTING "Build the tests, which need all parts" ON SYSTOLE_WEB OFF)
set(SYSTOLE_PORTABLE OFF CACHE STRING "Bundle the libraries that differ between distributions: ON, OFF, or AUTO (on Debian 12)")

include(GNUInstallDirs)
include(CTest)
include(cmake/systole.cmake)
include(cmake/libraries.cmake)
include(cmake/precompiled.cmake)

set(folders common/base common/client common/config common/log common/multicall common/net common/os common/tls common/wire cib/model
            agents/kit agents/mysql agents/ocf agents/lsb docs)
if(SYSTOLE_MANAGER)
  list(APPEND folders common/bzip2 common/invite common/pattern cib/xml cib/store
       crmd/membership crmd/cib_sync crmd/attributes crmd/chronicle crmd/executor crmd/fencer crmd/scheduler crmd/controller
       guardian/core guardian/process crmd/io crmd/main agents/systemd health services compat tools system)
  install(DIRECTORY docs/examples DESTINATION ${CMAKE_INSTALL_DOCDIR})
endif()
if(BUILD_TESTING)
  list(APPEND folders tests)
endif()
foreach(folder ${folders})
  add_subdirectory(${folder})
endforeach()
