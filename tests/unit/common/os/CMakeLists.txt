systole_test(os_test SOURCES child_test.cpp subprocess_test.cpp
  USES subprocess kit)
