# What the programs that serve HTTP share.
systole_library(http_server KIND shell SOURCES no_rights.cpp server_certificate.cpp USES people_tools kit net log process tls openssl Boost::headers)
