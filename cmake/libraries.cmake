# Finds the libraries, and gives each a target with the name that docs/ARCHITECTURE.md uses. A portable build links those into the programs
# that have different names or versions in different distributions (docs/adr/0051).
cmake_host_system_information(RESULT host QUERY DISTRIB_INFO)
if(NOT SYSTOLE_PORTABLE)
  set(portable OFF)
elseif("${host_ID} ${host_VERSION_ID} ${CMAKE_CXX_COMPILER_ID}" STREQUAL "debian 12 GNU" AND NOT SYSTOLE_SANITIZE)
  set(portable ON)
elseif(NOT SYSTOLE_PORTABLE STREQUAL AUTO)
  message(FATAL_ERROR "A portable build needs Debian 12 and GCC, without sanitizers. './run package' makes one on any Debian or Ubuntu.")
endif()
# system/make_packages reads these.
set(SYSTOLE_PROCESSOR ${CMAKE_SYSTEM_PROCESSOR} CACHE INTERNAL "")
set(SYSTOLE_COMPILER_VERSION ${CMAKE_CXX_COMPILER_VERSION} CACHE INTERNAL "")
set(SYSTOLE_IS_PORTABLE ${portable} CACHE INTERNAL "")

find_package(Threads REQUIRED)

# systole_find(NAME HEADER file [FOLDER folder] LIBRARIES name… [BUNDLED]). FOLDER is below a standard folder of headers.
function(systole_find name)
  cmake_parse_arguments(arg "BUNDLED" "HEADER;FOLDER" "LIBRARIES" ${ARGN})
  add_library(${name} INTERFACE IMPORTED)
  find_path(${name}_headers ${arg_HEADER} PATH_SUFFIXES ${arg_FOLDER} REQUIRED)
  target_include_directories(${name} INTERFACE ${${name}_headers})
  foreach(library ${arg_LIBRARIES})
    if(portable AND arg_BUNDLED)
      set(library lib${library}.a)
    endif()
    find_library(${library}_file ${library} REQUIRED)
    target_link_libraries(${name} INTERFACE ${${library}_file})
  endforeach()
endfunction()

# systole_adapter(NAME TYPE): the library NAME from cmake/portable/NAME.cpp. These adapt Debian 12's libraries to a portable build.
function(systole_adapter name type)
  add_library(${name} ${type} cmake/portable/${name}.cpp)
  target_link_libraries(${name} PRIVATE hardening)
  target_compile_options(${name} PRIVATE -ffunction-sections -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
endfunction()

# ---- For the agents ----
find_package(Boost 1.81 REQUIRED CONFIG)
find_package(fmt 9 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
systole_find(libmariadb HEADER mariadb_version.h FOLDER mariadb mysql LIBRARIES mariadb)
systole_find(openssl HEADER openssl/ssl.h LIBRARIES ssl crypto)
systole_find(libmd HEADER md5.h LIBRARIES md BUNDLED)
systole_find(libsodium HEADER sodium.h LIBRARIES sodium BUNDLED)
systole_find(libnl HEADER netlink/netlink.h FOLDER libnl3 LIBRARIES nl-3 BUNDLED)
if(portable)
  systole_adapter(libfmt STATIC)
  target_compile_options(libfmt PRIVATE -fkeep-inline-functions)
  # The system's libmariadb comes first. The debs have a spare one for systems that cannot install it (debian/rules).
  # Only for programs of systole_link(): in that folder, any other would find the system's C++ library instead of the compiler's.
  foreach(option --enable-new-dtags -rpath=/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}:/usr/lib/systole/spare)
    target_link_options(libmariadb INTERFACE $<$<BOOL:$<TARGET_PROPERTY:SYSTOLE_IS_SHIPPED>>:LINKER:${option}>)
  endforeach()
else()
  add_library(libfmt ALIAS fmt::fmt)
endif()

# ---- For crmd and the command line ----
if(SYSTOLE_MANAGER)
  find_package(CLI11 2.1 REQUIRED)
  systole_find(libbz2 HEADER bzlib.h LIBRARIES bz2 BUNDLED)
  systole_find(libncurses HEADER curses.h LIBRARIES ncursesw tinfo BUNDLED)
  systole_find(libqb HEADER qb/qbipcs.h LIBRARIES qb)
  systole_find(libsystemd HEADER systemd/sd-bus.h LIBRARIES systemd)
  systole_find(libxml2 HEADER libxml/tree.h FOLDER libxml2 LIBRARIES xml2 BUNDLED)
  systole_find(libre2 HEADER re2/re2.h LIBRARIES re2 BUNDLED)
  if(portable)
    systole_adapter(without_icu STATIC)
    target_link_libraries(libxml2 INTERFACE without_icu z lzma)
    systole_adapter(libcurl SHARED)
    set_target_properties(libcurl PROPERTIES OUTPUT_NAME curl SOVERSION 4)
    set(CMAKE_SKIP_RPATH ON)  # the programs load the system's libcurl, also before they are installed
  else()
    systole_find(libcurl HEADER curl/curl.h LIBRARIES curl)
  endif()
endif()

if(SYSTOLE_WEB)
  systole_find(libpam HEADER security/pam_appl.h LIBRARIES pam)
endif()

if(BUILD_TESTING)
  find_package(GTest REQUIRED)
endif()
