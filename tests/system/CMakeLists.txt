# Tests with a real systemd as PID 1; they need root.
add_test(NAME systemd_units COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/units_test.py ${product})
set_tests_properties(systemd_units PROPERTIES LABELS cluster TIMEOUT 900 SKIP_RETURN_CODE 77)

add_test(NAME systemd_exposure COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/exposure_test.py)
set_tests_properties(systemd_exposure PROPERTIES SKIP_RETURN_CODE 77)

add_test(NAME old_kernel COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/old_kernel_test.py ${product})

# These tests make packages of this build and install them on separate Debian systems.
# release_test(NAME SECONDS SCRIPT ARGUMENT…) adds NAME_bookworm and NAME_trixie. A release older than the host's is skipped.
function(release_test name seconds script)
  foreach(release bookworm trixie)
    add_test(NAME ${name}_${release} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
    set_tests_properties(${name}_${release} PROPERTIES ENVIRONMENT SYSTOLE_RELEASE=${release} COST ${seconds} LABELS all TIMEOUT 7200
      SKIP_RETURN_CODE 77)
  endforeach()
endfunction()
release_test(packages 200 packages --build ${product})
set_tests_properties(packages_trixie PROPERTIES LABELS cluster TIMEOUT 1800)
release_test(packages_beside_pacemaker 100 beside_pacemaker_test.py ${product})
release_test(packages_companions 200 companions_test.py ${product})
release_test(front_ends 1500 front_ends_test.py ${product})
release_test(grow 250 grow_test.py ${product})
# The recipes name the paths of Debian 12, and the environment is that of its Pacemaker.
foreach(test recipes agent_environment)
  add_test(NAME ${test} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py ${product})
  set_tests_properties(${test} PROPERTIES ENVIRONMENT SYSTOLE_RELEASE=bookworm COST 200 LABELS all TIMEOUT 7200 SKIP_RETURN_CODE 77)
endforeach()
set_tests_properties(recipes PROPERTIES COST 1200)
add_test(NAME packages_witness COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/witness_test.py ${product})
set_tests_properties(packages_witness PROPERTIES LABELS cluster TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME portable COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/portable_test.py)
foreach(test rpm lint)
  add_test(NAME packages_${test} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py ${product})
  set_tests_properties(packages_${test} PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
endforeach()
foreach(test import heartbeat_faults)
  add_test(NAME ${test} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py ${product})
  set_tests_properties(${test} PROPERTIES COST 400 LABELS all TIMEOUT 7200 SKIP_RETURN_CODE 77)
endforeach()
set_tests_properties(heartbeat_faults PROPERTIES COST 1300)
add_test(NAME upgrade COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/upgrade_test.py ${product})
set_tests_properties(upgrade PROPERTIES COST 1200 LABELS all TIMEOUT 10800 SKIP_RETURN_CODE 77)

# A shop of several machines, which can also be used by hand (shop --help).
add_test(NAME shop_ledger COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/shop_ledger_test.py)
add_test(NAME shop COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/shop_test.py)
set_tests_properties(shop PROPERTIES LABELS all TIMEOUT 900 SKIP_RETURN_CODE 77)
add_test(NAME shop_confined COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/confined_test.py ${product})
set_tests_properties(shop_confined PROPERTIES COST 500 LABELS all TIMEOUT 3600 SKIP_RETURN_CODE 77)
add_test(NAME shop_leave COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/leave_test.py ${product})
set_tests_properties(shop_leave PROPERTIES COST 300 LABELS all TIMEOUT 3600 SKIP_RETURN_CODE 77)
foreach(kind mysql pacemaker)
  add_test(NAME shop_leave_${kind} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/leave_test.py ${product} --${kind})
  set_tests_properties(shop_leave_${kind} PROPERTIES COST 600 LABELS all TIMEOUT 3600 SKIP_RETURN_CODE 77)
endforeach()
needs_mysql(shop_leave_mysql 8.4.2)
add_test(NAME shop_month COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/month_test.py ${product})
set_tests_properties(shop_month PROPERTIES COST 900 LABELS all TIMEOUT 7200 SKIP_RETURN_CODE 77)

foreach(release bookworm sid)
  add_test(NAME shop_updates_${release} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/updates_test.py ${product})
  set_tests_properties(shop_updates_${release} PROPERTIES ENVIRONMENT SYSTOLE_RELEASE=${release} COST 1200 LABELS all TIMEOUT 7200
    SKIP_RETURN_CODE 77)
endforeach()

foreach(way Readme Released Cloud)
  string(TOLOWER setup_${way} name)
  add_test(NAME ${name} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/setup_test.py ${product} ${way})
  set_tests_properties(${name} PROPERTIES COST 300 LABELS all TIMEOUT 3600 SKIP_RETURN_CODE 77)
endforeach()

add_test(NAME shop_mysql COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/mysql_test.py ${product})
set_tests_properties(shop_mysql PROPERTIES COST 600 LABELS all TIMEOUT 7200 SKIP_RETURN_CODE 77)

add_test(NAME shop_mysql_sid COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/mysql_package_test.py ${product})
add_test(NAME packages_companions_sid COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/companions_test.py ${product})
set_tests_properties(shop_mysql_sid packages_companions_sid PROPERTIES ENVIRONMENT SYSTOLE_RELEASE=sid COST 600 LABELS all TIMEOUT 7200
  SKIP_RETURN_CODE 77)

# Each of these compiles everything again, in another Debian. That has no MySQL, which the variable CI would demand.
set(in_debian ${CMAKE_SOURCE_DIR}/system/in_debian)
add_test(NAME build_trixie COMMAND ${in_debian} trixie run env -u CI sh -c
  "./run demo && touch build/demo-built && ./run test && ! find build/quick/crmd -name '*.o' -newer build/demo-built | grep .")
add_test(NAME build_sid COMMAND ${in_debian} sid build tests/system/distribution_build)
add_test(NAME packages_arm64 COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/arm64_test.py)
set_tests_properties(build_trixie build_sid packages_arm64 PROPERTIES LABELS all TIMEOUT 14400 RUN_SERIAL ON)

add_test(NAME run_script COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/run_test.py)
add_test(NAME workflow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_workflow)
set_tests_properties(workflow PROPERTIES LABELS all SKIP_RETURN_CODE 77)
