systole_library(mysql_copy KIND outer
  SOURCES clone.cpp copy.cpp copy_channel.cpp copy_places.cpp copy_stream.cpp donor.cpp joiner.cpp login_relay.cpp reseed.cpp
  USES mysql_jobs tls_channel Threads::Threads)
systole_replaceable(copy_channel.cpp copy_stream.cpp login_relay.cpp)
