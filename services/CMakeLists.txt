add_subdirectory(alerts)
add_subdirectory(control)
if(SYSTOLE_WEB)
  add_subdirectory(web)
endif()
# `systole mysql endpoint` has the same options as the server that it starts.
systole_library(check_options KIND outer SOURCES web/check_options.cpp USES base)
