add_test(NAME lossless_promise COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/promise_test.py)
add_test(NAME lossless_checker COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/checker_test.py)

set(lossless ${CMAKE_CURRENT_SOURCE_DIR}/../lossless ${patient} --build)

# One crash of a server and one of a machine, in one cluster. Not beside a flood, which delays heartbeats and writers.
add_test(NAME lossless_in_short COMMAND ${lossless} ${product} --prefix test-l-short --logs ${CMAKE_BINARY_DIR}/lossless-in-short
  --page ${CMAKE_BINARY_DIR}/lossless-in-short.md --mode witness --only kill-server power-primary)
set_tests_properties(lossless_in_short PROPERTIES LABELS cluster TIMEOUT 900 RESOURCE_LOCK floods)

# What must be found: a replica that is promoted without what it has received, by our agent when it was told to forget
# it, and by a shell agent as it is.
add_test(NAME lossless_notices_no_drain COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../must_notice "BROKEN: .* lost on n" --
  ${lossless} ${CMAKE_BINARY_DIR} --prefix test-l-drain --logs ${CMAKE_BINARY_DIR}/lossless-no-drain --page
  ${CMAKE_BINARY_DIR}/lossless-no-drain.md --sabotage no-drain --only drain)
add_test(NAME lossless_notices_shell_agent COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../must_notice "BROKEN: .* lost on n" --
  ${lossless} ${CMAKE_BINARY_DIR} --prefix test-l-shell --logs ${CMAKE_BINARY_DIR}/lossless-shell --page
  ${CMAKE_BINARY_DIR}/lossless-shell.md --agent mysql --durability lossless --only drain)
set_tests_properties(lossless_notices_no_drain lossless_notices_shell_agent PROPERTIES LABELS full TIMEOUT 900
  SKIP_REGULAR_EXPRESSION "\n  skipped: not installed")
set_tests_properties(lossless_notices_shell_agent PROPERTIES LABELS all)

# Wrong reads must be found, too. The verdict names them after the ledger's findings, so with AFTER_COMMIT the ledger has none.
function(lossless_notices name prefix words)
  add_test(NAME lossless_notices_${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../must_notice "BROKEN: .*${words}" -- ${lossless} ${product}
    --prefix test-l-${prefix} --logs ${CMAKE_BINARY_DIR}/lossless-${name} --page ${CMAKE_BINARY_DIR}/lossless-${name}.md ${ARGN})
  set_tests_properties(lossless_notices_${name} PROPERTIES LABELS all TIMEOUT 900)
endfunction()
set(after_commit "waiting-commits: reads: vanished read" --sabotage after-commit --only waiting-commits --rate 100)
lossless_notices(after_commit early ${after_commit})
set_tests_properties(lossless_notices_after_commit PROPERTIES LABELS full)
lossless_notices(after_commit_mysql early-y ${after_commit} --server mysql)
needs_mysql(lossless_notices_after_commit_mysql 8.4.2)
# Without a quorum, a former primary keeps the address and answers its reader.
lossless_notices(stale_reads stale "reads: stale read" --mode none --durability lossless --set durability=crash-safe --only waiting-commits)

# The other tests have a longer deadtime and disks in memory. This sample runs as the product is shipped, and therefore alone.
# It runs first, when it need not wait for others to end.
add_test(NAME lossless_as_shipped COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../lossless --build ${product} --prefix test-l-shipped
  --logs ${CMAKE_BINARY_DIR}/lossless-as-shipped --page ${CMAKE_BINARY_DIR}/lossless-as-shipped.md --mode witness
  --only kill-server power-primary power-replica cut-all switch-over)
set_tests_properties(lossless_as_shipped PROPERTIES COST 5000 LABELS full TIMEOUT 900 RUN_SERIAL ON ENVIRONMENT SYSTOLE_RIG_IN_MEMORY=0)

# All scenarios with a witness. For the other kinds of cluster, only those whose outcome depends on the cluster manager or
# its quorum. Each runs on this machine's Debian, and as NAME_trixie on Debian 13.
function(lossless_test name)
  add_test(NAME lossless_${name} COMMAND ${lossless} ${product}
    --prefix test-l-${name} --logs ${CMAKE_BINARY_DIR}/lossless-${name} --page ${CMAKE_BINARY_DIR}/lossless-${name}.md ${ARGN})
  set_tests_properties(lossless_${name} PROPERTIES COST 300 LABELS full TIMEOUT 7200 SKIP_REGULAR_EXPRESSION "\n  skipped: not installed")
  add_test(NAME lossless_${name}_trixie COMMAND ${in_trixie} ${lossless} ${product} --prefix test-t-${name}
    --logs ${CMAKE_BINARY_DIR}/lossless-${name}-trixie --page ${CMAKE_BINARY_DIR}/lossless-${name}-trixie.md ${ARGN})
  set_tests_properties(lossless_${name}_trixie PROPERTIES COST 300 LABELS all TIMEOUT 7200 SKIP_RETURN_CODE 77
    FAIL_REGULAR_EXPRESSION "\n  skipped: not installed")
endfunction()
lossless_test(witness --mode witness)
set_tests_properties(lossless_witness lossless_witness_trixie PROPERTIES COST 1200)
lossless_test(switchovers --mode witness --full --only switch-over switch-over-helpers-killed)
set_tests_properties(lossless_switchovers PROPERTIES LABELS all)
lossless_test(majority --mode majority
  --only power-primary cut-replication-then-kill cut-all isolated-returns cold-start-a-alone)
lossless_test(none --mode none
  --only power-primary power-replica replica-in-standby cut-all cold-start-primary-first switch-over)
lossless_test(ping --mode ping)
set_tests_properties(lossless_ping PROPERTIES COST 1200 LABELS all)
lossless_test(pacemaker --manager pacemaker
  --only kill-server power-primary switch-over replica-in-standby drain empty-disk)
lossless_test(fencing --manager pacemaker --mode fencing --only power-primary cut-all cut-replication-then-kill switch-over
  donor-dies shut-down-primary)
lossless_test(crmd_fencing --mode fencing --only power-primary power-replica cut-all cut-replication-then-kill switch-over
  cold-start-ahead)
# The witness is one of a majority, and the tests with MySQL include Pacemaker with fencing.
set_tests_properties(lossless_majority lossless_fencing PROPERTIES LABELS all)
# Three databases: the replica in sync loses its place behind a cut, and comes back. An administrator chooses another.
lossless_test(three --mode majority --databases 3 --only returning-in-sync chosen-in-sync)

# A sample on each release of MySQL. The first release also gets one under Pacemaker, and all scenarios.
function(lossless_on_mysql name release prefix)
  add_test(NAME lossless_mysql_${name} COMMAND ${lossless} ${product} --server mysql --rate 100 --prefix test-y-${prefix}
    --logs ${CMAKE_BINARY_DIR}/lossless-mysql-${name} --page ${CMAKE_BINARY_DIR}/lossless-mysql-${name}.md ${ARGN})
  needs_mysql(lossless_mysql_${name} ${release})
endfunction()
foreach(release ${mysql_releases})
  string(REPLACE . "" digits ${release})
  lossless_on_mysql(${release} ${release} ${digits}
    --only kill-server power-primary drain kill-both cut-replication-then-kill waiting-commits cut-all switch-over empty-disk)
endforeach()
lossless_on_mysql(pacemaker 8.4.2 pcmk --manager pacemaker --mode fencing --only power-primary cut-all)
set_property(TEST lossless_mysql_pacemaker APPEND PROPERTY SKIP_REGULAR_EXPRESSION "\n  skipped: not installed")
lossless_on_mysql(all 8.4.2 all)
set(damaged --damage 1 --only power-primary power-replica drain power-primary-tables cold-start-primary-first cold-start-replica-first)
lossless_test(damaged ${damaged})
set_tests_properties(lossless_damaged PROPERTIES LABELS all)
lossless_on_mysql(damaged 8.4.2 dmg ${damaged})
set_tests_properties(lossless_mysql_all PROPERTIES COST 1500)
set_tests_properties(lossless_mysql_8.4.2 lossless_mysql_pacemaker PROPERTIES LABELS full)

# With the MySQL and the Pacemaker of Debian unstable.
function(lossless_on_sid name)
  add_test(NAME lossless_${name}_sid COMMAND ${CMAKE_SOURCE_DIR}/tests/system/in_release sid ${lossless} ${product} --server mysql --rate 100
    --prefix test-s-${name} --logs ${CMAKE_BINARY_DIR}/lossless-${name}-sid --page ${CMAKE_BINARY_DIR}/lossless-${name}-sid.md ${ARGN})
  set_tests_properties(lossless_${name}_sid PROPERTIES COST 900 LABELS all TIMEOUT 7200 SKIP_RETURN_CODE 77
    FAIL_REGULAR_EXPRESSION "\n  skipped: not installed")
endfunction()
lossless_on_sid(witness --mode witness)
lossless_on_sid(fencing --manager pacemaker --mode fencing --only power-primary cut-all switch-over)

add_test(NAME lossless_unknown COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/unknown_test.py ${product})
set_tests_properties(lossless_unknown PROPERTIES COST 450 LABELS full TIMEOUT 3600)
add_test(NAME lossless_server_faults COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/server_faults_test.py ${product})
set_tests_properties(lossless_server_faults PROPERTIES COST 300 LABELS full TIMEOUT 3600)
add_test(NAME lossless_unflushed COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/unflushed_test.py ${product})
set_tests_properties(lossless_unflushed PROPERTIES COST 300 LABELS full TIMEOUT 3600)
add_test(NAME lossless_snapshot COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/snapshot_test.py ${product} OnMariadb)
set_tests_properties(lossless_snapshot PROPERTIES COST 150 LABELS full TIMEOUT 3600)
add_test(NAME lossless_snapshot_mysql COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/snapshot_test.py ${product} OnMysql)
needs_mysql(lossless_snapshot_mysql 8.4.2)
add_test(NAME lossless_full_disk COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/slow_test.py ${product} FullDisk)
set_tests_properties(lossless_full_disk PROPERTIES COST 60 LABELS all TIMEOUT 900)
add_test(NAME lossless_slow COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/slow_test.py ${product} Slow)
set_tests_properties(lossless_slow PROPERTIES COST 300 LABELS full TIMEOUT 3600)
add_test(NAME lossless_requests COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/requests_test.py ${product} Requests)
set_tests_properties(lossless_requests PROPERTIES COST 400 LABELS full TIMEOUT 3600)
add_test(NAME lossless_overrides COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/requests_test.py ${product} Overrides)
set_tests_properties(lossless_overrides PROPERTIES COST 300 LABELS all TIMEOUT 3600)
add_test(NAME lossless_requests_pacemaker COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/requests_test.py ${product} --pacemaker)
set_tests_properties(lossless_requests_pacemaker PROPERTIES COST 600 LABELS all TIMEOUT 3600 SKIP_REGULAR_EXPRESSION "not installed: ")
add_test(NAME lossless_requests_mysql COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/requests_test.py ${product} --mysql)
needs_mysql(lossless_requests_mysql 8.4.2)
