# cmake -P cmake/fetch_preact.cmake puts Preact into node_modules, unless that version is there. The one in Debian 12 and 13 is
# no longer maintained. Its address is Source1 of the rpm spec.
set(sha256 71d9220b2cab59f8c3a67dda7eca0329206a16b417cd50a1a06974a32bd09a71)

cmake_path(GET CMAKE_CURRENT_LIST_DIR PARENT_PATH top)
set(modules ${top}/node_modules)
if(EXISTS ${modules}/preact/${sha256})
  return()
endif()
file(STRINGS ${top}/rpm/systole.spec source REGEX "^Source1:")
string(REGEX REPLACE "^Source1: *" "" url "${source}")
message(STATUS "Downloading ${url}")
file(DOWNLOAD ${url} ${modules}/preact.tgz EXPECTED_HASH SHA256=${sha256} TIMEOUT 300)
file(REMOVE_RECURSE ${modules}/package ${modules}/preact)
file(ARCHIVE_EXTRACT INPUT ${modules}/preact.tgz DESTINATION ${modules})
file(TOUCH ${modules}/package/${sha256})
file(RENAME ${modules}/package ${modules}/preact)
