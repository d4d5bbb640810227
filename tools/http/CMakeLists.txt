# What the programs that serve HTTP share.
systole_library(http_server KIND shell SOURCES listeners.cpp server_certificate.cpp USES people_tools kit tls PkgConfig::openssl Boost::headers)
