systole_library(lsb KIND outer
  SOURCES agent_name.cpp assignments.cpp call.cpp install.cpp positional.cpp
  USES kit base)

function(systole_front_end target name main folder)
  systole_program(${target} outer SOURCES ${main} USES lsb)
  systole_short_lived(${target})
  systole_link(${target} dynamic)
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${name})
  install(TARGETS ${target} RUNTIME DESTINATION ${folder})
endfunction()

systole_front_end(systole_lsb systole-lsb main_lsb.cpp ${CMAKE_INSTALL_SBINDIR})
# Not in PATH: it is linked as /etc/ha.d/resource.d/IPaddr and the like.
systole_front_end(systole_resource_d systole-resource.d main_resource_d.cpp lib/systole)
