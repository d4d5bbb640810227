systole_library(mysql_copy KIND outer
  SOURCES clone.cpp copy_channel.cpp copy_places.cpp copy_stream.cpp copy_taker.cpp login_relay.cpp reseed.cpp
  USES mysql_replication mysql_record tls_channel)
