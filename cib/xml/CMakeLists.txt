systole_library(cib_xml SOURCES access.cpp acl.cpp agent_meta_data.cpp alerts.cpp cib_xml.cpp edit.cpp patch.cpp reader.cpp resource_xml.cpp schema.cpp status_xml.cpp tree.cpp
                USES cib_model base libxml2)
