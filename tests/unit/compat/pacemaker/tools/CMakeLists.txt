systole_test(pacemaker_tools_test SOURCES arguments_test.cpp attribute_tools_test.cpp cibadmin_test.cpp
  USES cibadmin_tool control)
