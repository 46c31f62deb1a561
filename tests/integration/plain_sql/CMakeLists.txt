# These run on MariaDB, MySQL and PostgreSQL, or on the kind of server that NEBIS_PLAIN_SQL_SERVER names.
set(libraries Nebis::plain_sql nebis_test_mariadb nebis_test_postgres)
nebis_test(plain_sql_test SOURCES plain_sql_test.cpp test_pool.cpp LINK ${libraries} LABELS integration TOGETHER)
nebis_test(plain_sql_conformance_test SOURCES conformance_plain_sql.cpp test_pool.cpp LINK ${libraries} Nebis::conformance
           LABELS integration TIMEOUT 1200 TOGETHER LONG)
