# Tells people what happens. The rules are apart from what sends, so that tests need no network.
systole_library(alert_rules KIND outer SOURCES schedule.cpp message.cpp programs.cpp reporter.cpp USES control kit libsodium)
systole_program(systole_alerts shell SOURCES main.cpp send.cpp USES alert_rules libcurl)
set_target_properties(systole_alerts PROPERTIES OUTPUT_NAME systole-alerts RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/systole)
systole_link(systole_alerts dynamic)
install(TARGETS systole_alerts RUNTIME DESTINATION lib/systole)
