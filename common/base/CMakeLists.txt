systole_library(base SOURCES bytes.cpp result.cpp exit_codes.cpp ip.cpp durable.cpp lock_file.cpp systemd_unit.cpp text.cpp time.cpp dice.cpp USES Boost::headers)
