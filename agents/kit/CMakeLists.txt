systole_library(kit KIND outer
  SOURCES agent.cpp attributes.cpp help.cpp logging.cpp manager.cpp overtime.cpp rehearsal.cpp resident.cpp rights.cpp table.cpp values.cpp
  USES os log base)
