if(SYSTOLE_SANITIZE_THREADS)
  systole_program(race outer SOURCES race.cpp)
endif()
