# Systole: OCF resource agents and a compact cluster resource manager.
# This file finds the libraries and adds the folders; each folder is one target and lists what it uses.
cmake_minimum_required(VERSION 3.25)
project(systole VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

include(GNUInstallDirs)
include(CTest)
include(cmake/systole.cmake)

find_package(fmt 9 REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(Threads REQUIRED)
find_package(LibXml2 REQUIRED)
find_package(BZip2 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)  # only headers, in a system folder
find_package(PkgConfig REQUIRED)
pkg_check_modules(sodium REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(libqb REQUIRED IMPORTED_TARGET libqb)
# Their option -pthread has no effect here, but would require a separate set of precompiled headers.
set_target_properties(PkgConfig::re2 PkgConfig::libqb PROPERTIES INTERFACE_COMPILE_OPTIONS "")
pkg_check_modules(mariadb REQUIRED IMPORTED_TARGET libmariadb)
pkg_check_modules(openssl REQUIRED IMPORTED_TARGET openssl)
pkg_check_modules(curl REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(prometheus REQUIRED IMPORTED_TARGET prometheus-cpp-core)
pkg_check_modules(ncurses REQUIRED ncursesw)
find_library(pam_library pam REQUIRED)
find_program(esbuild esbuild REQUIRED)
pkg_check_modules(systemd REQUIRED IMPORTED_TARGET libsystemd)
# The static library, because an agent that loads no shared library starts in half the time.
find_library(libnl_archive NAMES libnl-3.a REQUIRED)
find_path(libnl_headers netlink/netlink.h PATH_SUFFIXES libnl3 REQUIRED)
add_library(libnl STATIC IMPORTED)
set_target_properties(libnl PROPERTIES IMPORTED_LOCATION ${libnl_archive})
target_include_directories(libnl SYSTEM INTERFACE ${libnl_headers})

if(BUILD_TESTING)
  find_package(GTest REQUIRED)
endif()
include(cmake/precompiled.cmake)

foreach(folder
        common/base common/bzip2 common/clock common/config common/wire common/icmp common/invite common/listener common/log common/multicall common/pattern common/process common/subprocess common/tls
        cib/model cib/xml cib/store
        crmd/membership crmd/replica crmd/attributes crmd/chronicle crmd/executor crmd/fencer crmd/scheduler crmd/controller
        guardian/core guardian/process crmd/io crmd/main pacemaker/protocol pacemaker/server
        agents/kit agents/mysql agents/ocf agents/lsb agents/systemd tools docs)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()

install(DIRECTORY docs/examples DESTINATION ${CMAKE_INSTALL_DOCDIR})
add_subdirectory(system)

if(BUILD_TESTING)
  add_subdirectory(tests)
endif()
