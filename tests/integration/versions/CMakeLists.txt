nebis_test(versions_test SOURCES versions_test.cpp previous_release.cpp LINK nebis_test_postgres nebis_test_mariadb
           Nebis::local OpenSSL::Crypto LABELS integration)
