systole_library(kit KIND outer
  SOURCES agent.cpp attributes.cpp logging.cpp manager.cpp rehearsal.cpp resident.cpp rights.cpp table.cpp values.cpp
  USES os log base)
