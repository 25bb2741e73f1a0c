# shellcheck shell=bash
# The database jobs: their client libraries, and PostgreSQL and MariaDB with the libraries that those need.
packages+=(libpq5 libodbc2 libodbcinst2 odbc-mariadb libxml2)
server_packages+=(postgresql-15 postgresql-client-15 mariadb-server-core libaio1 libnuma1 liburing2)
# A pooler, and a second ODBC driver.
server_packages+=(pgbouncer libc-ares2 libevent-2.1-7 odbc-postgresql)
