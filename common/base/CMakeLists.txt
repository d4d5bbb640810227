systole_library(base SOURCES bytes.cpp result.cpp exit_codes.cpp glob.cpp ip.cpp handles.cpp lock_file.cpp names.cpp text.cpp time.cpp dice.cpp USES Boost::headers)
