# Statements with other results on the replica, and definitions that differ. Needs root.
foreach(part OnMariaDB OnMySQL FilesOnMariaDB FilesOnMySQL)
  add_test(NAME same_data_${part} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/same_data_test.py ${product} ${part})
  set_tests_properties(same_data_${part} PROPERTIES LABELS full TIMEOUT 1800)
endforeach()
