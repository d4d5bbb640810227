# Each program tests one parser of foreign bytes for a few seconds with mutated samples. A failure prints the seed, and
# `PROGRAM SEED` repeats it. `PROGRAM FIRST SECONDS` runs for that time, beginning with the seed FIRST. Builds with the
# address sanitizer (presets dev and sanitized) find more errors.
function(systole_fuzz name)
  cmake_parse_arguments(arg "" "" "SOURCES;USES" ${ARGN})
  systole_program(${name} outer SOURCES ${arg_SOURCES} USES base ${arg_USES})
  systole_check_heap(${name})
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES LABELS fuzz TIMEOUT 900)
endfunction()

systole_fuzz(fuzz_cib SOURCES fuzz_cib.cpp USES cib_xml)
systole_fuzz(fuzz_stored SOURCES fuzz_stored.cpp USES cib_store)
