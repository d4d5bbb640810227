systole_library(invite KIND outer SOURCES conversation.cpp token.cpp USES tls_channel wire libsodium)
