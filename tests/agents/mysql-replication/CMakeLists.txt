# Real servers that no resource manages, on nodes made of namespaces; needs root.
foreach(part Watching Receiver Applier OwnServer FullDisk SemiSync)
  add_test(NAME mysql_replication_faults_${part} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/faults_test.py ${product} ${part})
  set_tests_properties(mysql_replication_faults_${part} PROPERTIES LABELS agents TIMEOUT 900 SKIP_RETURN_CODE 77)
endforeach()
foreach(part Heartbeat Blocked Readers)
  add_test(NAME mysql_replication_${part} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/readers_test.py ${product} ${part})
  set_tests_properties(mysql_replication_${part} PROPERTIES LABELS agents TIMEOUT 900 SKIP_RETURN_CODE 77)
endforeach()
# For each guarantee, one test always runs; the long ones run only in the suite all.
set_tests_properties(mysql_replication_faults_Applier mysql_replication_Heartbeat mysql_replication_Readers
  PROPERTIES LABELS all)
