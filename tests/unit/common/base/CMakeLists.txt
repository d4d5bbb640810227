systole_test(base_test SOURCES checksum_test.cpp text_test.cpp duration_test.cpp score_test.cpp dice_test.cpp handles_test.cpp ip_test.cpp exit_codes_test.cpp lock_file_test.cpp nearest_test.cpp utf8_test.cpp USES base)
if(SYSTOLE_SANITIZE OR SYSTOLE_ASSERTIONS)
  target_sources(base_test PRIVATE memory_checks_test.cpp)
endif()
