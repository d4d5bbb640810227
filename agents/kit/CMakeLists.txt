systole_library(kit KIND outer
  SOURCES agent.cpp attributes.cpp logging.cpp manager.cpp dummy_base.cpp requests.cpp resident.cpp rights.cpp
          sessions.cpp shared_file.cpp table.cpp values.cpp
  USES os log base)
systole_replaceable(resident.cpp)
