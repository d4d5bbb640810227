# The Python tests find their common package, tests/harness, by PYTHONPATH. Their nodes have their disks in memory, because tests that run
# at the same time would otherwise wait for each other's writes.
file(CONFIGURE OUTPUT environment.cmake CONTENT [[
set(ENV{PYTHONPATH} "@CMAKE_CURRENT_SOURCE_DIR@")
set(ENV{SYSTOLE_RIG_IN_MEMORY} 1)
]] @ONLY)
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/environment.cmake)

# What the tests of agents and clusters run. With the preset sanitized, most of them run the programs of a second build, in which each
# call of an agent takes a fifth of the time.
set(SYSTOLE_PRODUCT ${CMAKE_BINARY_DIR} CACHE PATH "Build folder of the programs that the tests of agents and clusters run")
set(product ${SYSTOLE_PRODUCT})

# Debian's Python, which has the modules that ./run installs.
find_program(PYTHON3 NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)

# A deadtime in ms that a busy machine does not exceed.
set(patient --deadtime 3000)

# Runs a command with the MariaDB and Pacemaker of Debian 13.
set(in_trixie ${CMAKE_CURRENT_SOURCE_DIR}/system/in_release trixie)

# The label of a test declares its suite: `all` for ./run test --all, `full` for ./run test --full, and any other for ./run test. Each of
# these suites contains the following ones. CONTRIBUTING.md says what belongs where.

# `./run test --all` fetches these releases of MySQL, and the other suites the first.
set(mysql_releases 8.4.2 8.0.33 9.6.0)
function(needs_mysql test release)
  set_tests_properties(${test} PROPERTIES COST 400 LABELS all TIMEOUT 7200 ENVIRONMENT SYSTOLE_TEST_MYSQL=/opt/systole-mysql/${release}
    SKIP_REGULAR_EXPRESSION "MySQL is not installed")
endfunction()

# add_computing_test(NAME TIMEOUT COMMAND...): a long test that only computes, on all processors. Such tests run one after another
# from the start, at a low priority: they take one place among the running tests, and the time that the clusters leave idle.
function(add_computing_test name timeout)
  add_test(NAME ${name} COMMAND nice ${ARGN})
  set_tests_properties(${name} PROPERTIES COST 4000 LABELS all TIMEOUT ${timeout} RESOURCE_LOCK processors)
endfunction()

# The longest tests have a COST, their time in seconds: ctest starts them first. It knows the others only from earlier runs.
# Each test folder that has a CMakeLists.txt is added; nothing is registered by hand.
file(GLOB_RECURSE test_lists CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
list(SORT test_lists)
foreach(list_file ${test_lists})
  get_filename_component(folder ${list_file} DIRECTORY)
  if(folder)
    add_subdirectory(${folder})
  endif()
endforeach()
