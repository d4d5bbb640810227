foreach(test ipaddr owners codes bad_input)
  add_test(NAME agents_${test} COMMAND ${reachable} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py
           ${product}/lib/ocf/resource.d/systole/IPaddr)
  set_tests_properties(agents_${test} PROPERTIES LABELS agents TIMEOUT 900 SKIP_RETURN_CODE 77)
endforeach()
# Combines every parameter with every kind of invalid value, which takes long.
set_tests_properties(agents_bad_input PROPERTIES LABELS all)
