# Does not connect to a server, so that programs that use it do not need the client library.
systole_library(mysql_server KIND outer
  SOURCES checks.cpp credentials.cpp data_version.cpp log_place.cpp log_stamp.cpp manifest.cpp definitions.cpp paths.cpp
          options.cpp owner.cpp peer_tls.cpp private_server.cpp process.cpp profile.cpp proxy_route.cpp unsafe_settings.cpp
          server_config.cpp server_sockets.cpp settings.cpp backup_settings.cpp unit.cpp variables.cpp
  USES mysql_dialect kit net)
systole_library(mysql_account KIND outer SOURCES account.cpp USES mysql_server config libmd libsodium)
systole_library(mysql_replication KIND outer
  SOURCES account_change.cpp events.cpp lost_tables.cpp archive_folder.cpp replication.cpp sampler.cpp server.cpp sessions.cpp
          dependency_check.cpp flavor.cpp lazy_flushing.cpp revocations.cpp mariadb/flavor.cpp mariadb/rejoin.cpp mysql/flavor.cpp
  USES mysql_account mysql_store mysql_sql tls)
systole_replaceable(process.cpp)
