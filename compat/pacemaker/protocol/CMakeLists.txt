systole_library(pacemaker_protocol SOURCES cib.cpp controller.cpp conversation.cpp fencer.cpp message.cpp
                USES cib_xml wire bzip2 base)
