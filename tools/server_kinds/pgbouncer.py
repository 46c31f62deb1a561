# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL behind PgBouncer in transaction mode. NEBIS_PGBOUNCER names another pgbouncer program.

The group postgres-pgbouncer has the members -pooler and -server. The pooler's database `postgres` rotates among its
server connections. Its database `single` is the same one with a single server connection for each role."""
import os
import shutil
import socket
from collections.abc import Callable
from typing import Any

from .base import HOST, Failure, Server
from .postgres import Postgres

ROLES = ("admin", "app", "worker")


class PgBouncer(Server):
    account: Any = "postgres"  # it refuses to run as root

    def __init__(self, name: str, base: str, quick: bool, server_port: int) -> None:
        program = os.environ.get("NEBIS_PGBOUNCER") or shutil.which("pgbouncer") or "/usr/sbin/pgbouncer"
        if not os.path.exists(program):
            raise Failure(f"{program} is missing: package pgbouncer; `make deps` installs it", 3)
        super().__init__(name, base, quick)
        self.program = program
        target = f"host={HOST} port={server_port} dbname=postgres"
        self.write("users.txt", *(f'"{role}" "{role}-secret"' for role in ROLES))
        self.write(
            "pgbouncer.ini",
            "[databases]", f"postgres = {target}", f"single = {target} pool_size=1",
            "[pgbouncer]", f"listen_addr = {HOST}", f"listen_port = {self.port}", "unix_socket_dir =",
            f"auth_type = {'scram-sha-256' if self.strict else 'trust'}", "auth_file = users.txt",
            "pool_mode = transaction", "server_round_robin = 1", "server_login_retry = 1")

    def command(self) -> list[str]:
        return [self.program, "pgbouncer.ini"]

    def ready(self) -> bool:
        with socket.create_connection((HOST, self.port), timeout=1):
            return True


def pooled(name: str, base: str, quick: bool, keep: Callable[..., Any]) -> None:
    server = Postgres(f"{name}-server", base, quick)
    keep(PgBouncer(f"{name}-pooler", base, quick, server.port), server)  # the first member is the group's address


GROUPS = {"postgres-pgbouncer": pooled}
