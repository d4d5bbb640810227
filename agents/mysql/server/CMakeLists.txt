# Does not connect to a server, so that programs that use it do not need the client library.
systole_library(mysql_server KIND outer
  SOURCES checks.cpp credentials.cpp data_version.cpp datadir_mark.cpp dialect.cpp
          options.cpp owner.cpp peer_tls.cpp private_server.cpp process.cpp proxy_route.cpp same_data.cpp
          server_config.cpp settings.cpp
  USES mysql_failover mysql_binlog kit net)
