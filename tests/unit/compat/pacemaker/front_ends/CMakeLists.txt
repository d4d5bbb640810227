systole_test(front_ends_test SOURCES front_ends_test.cpp USES front_ends cib_xml)
