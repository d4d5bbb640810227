add_test(NAME guarantees_account COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/account_test.py)

# Two owners made by hand where a mode promises one: the trial must say so.
add_test(NAME guarantees_notice_two_owners COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../must_notice
  "BROKEN: systole majority, witness-isolated: two owners" -- ${CMAKE_CURRENT_SOURCE_DIR}/../guarantees --sabotage
  --build ${product} --prefix test-f-two --logs ${CMAKE_BINARY_DIR}/guarantees-sabotaged ${patient} --driver systole
  --mode majority --only witness-isolated)
set_tests_properties(guarantees_notice_two_owners PROPERTIES LABELS full TIMEOUT 900)

# One scenario for each thing that a node with a witness promises.
add_test(NAME guarantees_in_short COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../guarantees --build ${product}
  --prefix test-f-short --logs ${CMAKE_BINARY_DIR}/guarantees-in-short ${patient} --driver systole --mode witness
  --only owner-mute --only kill-daemon-back --only freeze-daemon --only reexec)
set_tests_properties(guarantees_in_short PROPERTIES COST 80 LABELS cluster TIMEOUT 900)

# All scenarios with a witness, and in the other modes those in which the mode decides who may be the owner. Other
# cluster managers are compared by hand.
foreach(mode witness none majority ping fencing)
  add_test(NAME guarantees_${mode} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/../guarantees --build ${product}
    --prefix test-f-${mode} --logs ${CMAKE_BINARY_DIR}/guarantees ${patient} --driver systole --mode ${mode} ${scenarios})
  set_tests_properties(guarantees_${mode} PROPERTIES COST 250 LABELS full TIMEOUT 3600
    SKIP_REGULAR_EXPRESSION "\n  skipped: ") # the whole cluster, not a scenario
  set(scenarios --only power-off --only cut --only owner-isolated --only leader-isolated --only freeze-processes
                --only cold-start)
endforeach()
# Two modes allow two owners after a cut, and the witness is one of a majority.
set_tests_properties(guarantees_none guarantees_ping guarantees_majority PROPERTIES LABELS all)
