systole_test(top_test SOURCES screen_test.cpp USES top_screen)
