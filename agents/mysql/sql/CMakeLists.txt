# Apart from the connection, so that programs that only compose statements do not need the client library.
systole_library(mysql_dialect KIND outer SOURCES dialect.cpp USES mysql_policy)
systole_library(mysql_sql KIND outer SOURCES connection.cpp process_list.cpp table.cpp USES mysql_dialect kit base libmariadb openssl Threads::Threads)
systole_replaceable(connection.cpp)
