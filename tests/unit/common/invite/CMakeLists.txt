systole_test(invite_test SOURCES token_test.cpp USES invite)
