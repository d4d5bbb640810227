systole_library(cib_store SOURCES codec.cpp decisions.cpp posix_disk.cpp store.cpp USES base os bzip2 libsodium)
