# `systole top`. It is a program of its own, so that the other commands do not load ncurses.
systole_library(top_screen KIND outer SOURCES screen.cpp USES status_commands)
systole_program(systole_top outer SOURCES main.cpp USES top_screen libncurses)
set_target_properties(systole_top PROPERTIES OUTPUT_NAME systole-top RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/systole)
systole_link(systole_top dynamic)
install(TARGETS systole_top RUNTIME DESTINATION lib/systole)
