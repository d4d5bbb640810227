# SQL sessions against the cluster's work, on two nodes and a witness. Needs root.
set(sessions ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/sessions_test.py ${product})
add_test(NAME sessions_in_short COMMAND ${sessions} Failover)
set_tests_properties(sessions_in_short PROPERTIES LABELS cluster TIMEOUT 900)
foreach(part Promotion IntoSync Defaults Copies MemoryTables Events LongReads LongReadsOnMySQL SurvivorsOnMySQL
    FullOnMySQL FullSystemDisk)
  add_test(NAME sessions_${part} COMMAND ${sessions} ${part})
  set_tests_properties(sessions_${part} PROPERTIES LABELS full TIMEOUT 1800)
endforeach()
needs_mysql(sessions_LongReadsOnMySQL 8.4.2)
needs_mysql(sessions_SurvivorsOnMySQL 8.4.2)
needs_mysql(sessions_FullOnMySQL 8.4.2)
