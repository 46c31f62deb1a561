# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL 18 and 14 (the minimum) from conda-forge, directly and behind PgBouncer. Sourced by tools/test-servers.

# Builds the PgBouncer of Debian 13 once and prints its path; conda-forge has none. From 1.21 on PgBouncer tracks named
# statements, so it behaves differently from Debian 12's 1.18. Needs libevent-dev, libssl-dev and pkg-config.
newer_pgbouncer() {
    local folder=${cache:?}/pgbouncer-trixie
    if [[ ! -x $folder/pgbouncer ]]; then
        echo "Building PgBouncer from Debian 13's source package in $folder" >&2
        rm -rf "$folder"
        (
            umask 022
            debian_download "$folder" trixie source --download-only pgbouncer && cd "$folder" && mkdir source &&
                tar -xf pgbouncer_*.orig.tar.gz -C source --strip-components=1 && cd source &&
                ./configure --quiet --without-cares CFLAGS=-O0 && make -s -j2 pgbouncer && mv pgbouncer ..
        ) >&2 || return 3
    fi
    echo "$folder/pgbouncer"
}

postgres_18=$(conda_server postgresql-18 postgresql=18)
postgres_14=$(conda_server postgresql-14 postgresql=14)
pgbouncer_new=$(newer_pgbouncer)
pgbouncer_name=$("$pgbouncer_new" --version | sed -n 1p)

run_tests "PostgreSQL 18, directly and behind $pgbouncer_name" \
    NEBIS_POSTGRES_BIN="$postgres_18" NEBIS_PGBOUNCER="$pgbouncer_new" 'GTEST_FILTER=-*mariadb' -- \
    -R '^(postgres_(conformance|pooled_conformance|setups|atomic)|sql_atomic)_test$|^PostgresMigrate\.nothing_there|PostgresPlans'
run_tests "PostgreSQL 14, directly and behind the system's PgBouncer" NEBIS_POSTGRES_BIN="$postgres_14" -- \
    -R '^postgres_(conformance|setups)_test$'
