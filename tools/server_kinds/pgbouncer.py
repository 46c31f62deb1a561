# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL behind PgBouncer in transaction mode. NEBIS_PGBOUNCER names another pgbouncer program.

The group postgres-pgbouncer has the members -pooler and -server. The pooler's database `postgres` rotates among its
server connections. Its database `single` is the same one with a single server connection for each role.

The group pgbouncer-tls-replicated has the members -pooler, -primary and -replica. Its pooler and its primary refuse
clients without TLS. Both poolers pass any other database on by its name, and `admin` may use their console."""
import os
import shutil
import socket
from collections.abc import Callable
from typing import Any

from .base import HOST, Failure, Server
from .postgres import Postgres, tls_replicated

ROLES = ("admin", "app", "worker")


class PgBouncer(Server):
    account: Any = "postgres"  # it refuses to run as root

    def __init__(self, name: str, base: str, quick: bool, server_port: int) -> None:
        program = os.environ.get("NEBIS_PGBOUNCER") or shutil.which("pgbouncer") or "/usr/sbin/pgbouncer"
        if not os.path.exists(program):
            raise Failure(f"{program} is missing: package pgbouncer; `make deps` installs it", 3)
        super().__init__(name, base, quick)
        self.program = program
        server = f"host={HOST} port={server_port}"
        target = f"{server} dbname=postgres"
        tls = ["client_tls_sslmode = require", f"client_tls_cert_file = {self.ca}", f"client_tls_key_file = {self.key}",
               "server_tls_sslmode = require"] if self.tls else []
        self.write("users.txt", *(f'"{role}" "{role}-secret"' for role in ROLES))
        self.write(
            "pgbouncer.ini",
            "[databases]", f"postgres = {target}", f"single = {target} pool_size=1", f"* = {server}",
            "[pgbouncer]", f"listen_addr = {HOST}", f"listen_port = {self.port}", "unix_socket_dir =",
            f"auth_type = {'scram-sha-256' if self.strict else 'trust'}", "auth_file = users.txt",
            "pool_mode = transaction", "server_round_robin = 1", "server_login_retry = 1", "admin_users = admin", *tls)

    def command(self) -> list[str]:
        return [self.program, "pgbouncer.ini"]

    def ready(self) -> bool:
        with socket.create_connection((HOST, self.port), timeout=1):
            return True


class PgBouncerTls(PgBouncer):
    tls = True


def pooled(name: str, base: str, quick: bool, keep: Callable[..., Any]) -> None:
    server = Postgres(f"{name}-server", base, quick)
    keep(PgBouncer(f"{name}-pooler", base, quick, server.port), server)  # the first member is the group's address


def pooled_tls_replicated(name: str, base: str, quick: bool, keep: Callable[..., Any]) -> None:
    keep(PgBouncerTls(f"{name}-pooler", base, quick, tls_replicated(name, base, quick, keep).port))


GROUPS = {"postgres-pgbouncer": pooled, "pgbouncer-tls-replicated": pooled_tls_replicated}
