# SPDX-License-Identifier: Apache-2.0
"""What the middleware must know about the database to judge the application's statements, and to run its own there."""
import time
from dataclasses import dataclass, field
from typing import Any

from .statements import Kind, kinds_of

LIFETIME_SECONDS = 60
HARMLESS_VOLATILE = ("^(random|clock_timestamp|gen_random_.*|gen_salt|uuid(_generate_)?v.*|(next|curr|last)val|"
                     "set_config|pg_sleep|pg_cancel_backend|pg_.*advisory.*)$")
# The server lets a STABLE or IMMUTABLE function call one that writes, so their sources are followed.
# Without DISTINCT, the planner expects millions of rows, and spends a second on compiling the query.
HARMLESS = f"""WITH RECURSIVE known AS (SELECT pg_proc.oid, lower(proname) AS name, provolatile = 'v' AS is_volatile,
        lanname, lanname IN ('internal', 'c') AS is_compiled, pronamespace
        FROM pg_proc JOIN pg_language ON pg_language.oid = prolang),
    source AS (SELECT name, lanname, lower(pg_get_functiondef(oid)) AS text FROM known
        WHERE NOT is_volatile AND NOT is_compiled AND pronamespace <> 'pg_catalog'::regnamespace),
    call AS (SELECT name, (regexp_matches(text, '([[:alnum:]_$]+)"?[[:space:]]*[(]', 'g'))[1] AS callee FROM source),
    writer AS (SELECT name FROM known WHERE is_volatile AND NOT (is_compiled AND name ~ '{HARMLESS_VOLATILE}')
        UNION SELECT name FROM source WHERE lanname NOT IN ('sql', 'plpgsql') OR text ~ '[[:<:]]execute[[:>:]]'
        UNION SELECT DISTINCT name FROM call JOIN (SELECT DISTINCT name AS callee FROM writer) AS found USING (callee))
    SELECT word FROM pg_get_keywords() UNION SELECT name FROM known EXCEPT SELECT name FROM writer"""
POSTGRES = f"""SELECT quote_ident(nspname) || '.nebis_receipt', current_setting('role'),
    (SELECT identity FROM nebis_receipt WHERE id = 'table'), (SELECT horizon FROM nebis_receipt WHERE id = 'table'),
    ARRAY({HARMLESS})
    FROM pg_namespace WHERE oid = (SELECT relnamespace FROM pg_class WHERE oid = 'nebis_receipt'::regclass)"""
MYSQL = "SELECT lower(routine_name) FROM information_schema.routines WHERE routine_type = 'FUNCTION'"
MYSQL_WITHOUT_ROLLBACK = """SELECT lower(table_name) FROM information_schema.tables
    WHERE table_schema = database() AND table_type = 'BASE TABLE'
    AND engine IN (SELECT engine FROM information_schema.engines WHERE transactions = 'NO')"""


@dataclass(frozen=True)
class Catalog:
    vendor: str
    table: str = "nebis_receipt"  # on PostgreSQL, with its schema
    role: str = ""
    identity: str | None = None
    horizon: int = 0
    # On PostgreSQL, the keywords and the functions that cannot write. On MySQL, the stored functions, which can.
    names: frozenset[str] = frozenset()
    without_rollback: frozenset[str] = frozenset()  # the tables of engines such as MyISAM
    read_at: float = field(default_factory=time.monotonic)

    def kinds_of(self, text: str, vendor: str) -> list[Kind]:
        def may_write(name: str) -> bool:
            if vendor == "sqlite":
                return False
            if vendor == self.vendor == "mysql":
                return name in self.names or name[1:] in self.names
            return vendor != self.vendor or name not in self.names

        return kinds_of(text, vendor, may_write, self.without_rollback if vendor == self.vendor else frozenset())


catalogs: dict[str, Catalog] = {}


def catalog_of(connection: Any, attempt: str) -> Catalog:
    """Reads it once a minute, and again for an attempt that names another table. Call it outside of a transaction."""
    known = catalogs.get(connection.alias)
    is_own = known and (known.vendor != "postgresql" or known.identity == attempt.split("-")[1])
    if known and is_own and time.monotonic() < known.read_at + LIFETIME_SECONDS:
        return known
    catalog = Catalog(connection.vendor)
    with connection.cursor() as cursor:
        if connection.vendor == "postgresql":
            cursor.execute(POSTGRES)
            table, role, identity, horizon, names = cursor.fetchone()
            catalog = Catalog(connection.vendor, table, role, identity, horizon or 0, frozenset(names))
        elif connection.vendor == "mysql":
            cursor.execute(MYSQL)
            functions = frozenset(name for name, in cursor.fetchall())
            cursor.execute(MYSQL_WITHOUT_ROLLBACK)
            catalog = Catalog(connection.vendor, names=functions,
                              without_rollback=frozenset(name for name, in cursor.fetchall()))
    catalogs[connection.alias] = catalog
    return catalog
