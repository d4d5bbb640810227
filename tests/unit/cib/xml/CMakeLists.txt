systole_test(cib_xml_test SOURCES options_test.cpp parse_test.cpp schema_test.cpp apply_test.cpp patch_test.cpp query_test.cpp status_test.cpp
             USES cib_xml)
systole_test(cib_xml_differential_test LABEL conformance SOURCES differential_test.cpp USES cib_xml)
systole_test(cib_xml_schema_differential_test LABEL all TIMEOUT 900 SOURCES schema_differential_test.cpp
             USES cib_xml libxml2)
