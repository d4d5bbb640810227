systole_test(config_test SOURCES cluster_conf_test.cpp derived_secret_test.cpp key_change_test.cpp key_file_test.cpp reload_test.cpp timing_test.cpp write_cluster_conf_test.cpp USES config)
