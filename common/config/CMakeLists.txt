systole_library(config SOURCES change_lock.cpp cluster_conf.cpp conf_tree.cpp conf_words.cpp
  key_file.cpp key_transport.cpp reload.cpp timing.cpp write_cluster_conf.cpp USES net libsodium)
