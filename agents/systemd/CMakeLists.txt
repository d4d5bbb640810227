systole_library(systemd_units KIND outer SOURCES bus.cpp facts.cpp unit.cpp USES kit base libsystemd)

# The one program that links libsystemd: crmd, which calls it like an agent, must not depend on a bus that hangs.
systole_program(systole_unit outer SOURCES main.cpp USES systemd_units)
systole_short_lived(systole_unit)
set_target_properties(systole_unit PROPERTIES OUTPUT_NAME systole-unit)
systole_link(systole_unit dynamic)
install(TARGETS systole_unit RUNTIME DESTINATION lib/systole)
