# A library for false_alarms, which makes a program see a clock that jumps.
add_library(step_clock MODULE step_clock.cpp)
target_link_libraries(step_clock PRIVATE house_rules)
set_target_properties(step_clock PROPERTIES PREFIX "")

# Libraries for the benchmark work, which make the disk slower.
foreach(ms 1 5)
  add_library(flush_${ms}ms MODULE slow_flush.cpp)
  target_compile_definitions(flush_${ms}ms PRIVATE FLUSH_MS=${ms})
  target_link_libraries(flush_${ms}ms PRIVATE house_rules)
  set_target_properties(flush_${ms}ms PROPERTIES PREFIX "")
endforeach()
