# SPDX-License-Identifier: Apache-2.0
"""A PostgreSQL primary and its standby behind Pgpool-II, which sends every read that it can to the standby.

The group postgres-pgpool has the members -pooler, -primary and -replica."""
import os
import signal
from collections.abc import Callable
from typing import Any

from .base import HOST, Server, need, wait_until
from .postgres import PostgresPrimary, PostgresReplica, ask_as_admin


class Pgpool(Server):
    account: Any = "postgres"
    death_signal = signal.SIGQUIT  # SIGKILL would leave its shared memory behind
    stop_signal = signal.SIGINT

    def __init__(self, name: str, base: str, quick: bool, primary_port: int, replica_port: int) -> None:
        self.program = need("pgpool", "pgpool2")
        super().__init__(name, base, quick)
        settings = {
            "backend_clustering_mode": "streaming_replication", "load_balance_mode": "on",
            "backend_hostname0": HOST, "backend_port0": primary_port, "backend_weight0": 0,
            "backend_hostname1": HOST, "backend_port1": replica_port, "backend_weight1": 1,
            "listen_addresses": HOST, "port": self.port, "pcp_listen_addresses": "", "num_init_children": 32,
            "socket_dir": self.dir, "pcp_socket_dir": self.dir, "logdir": self.dir,
            "pid_file_name": os.path.join(self.dir, "pgpool.pid"),
            "sr_check_user": "admin", "sr_check_password": "admin-secret",
            "enable_pool_hba": "on" if self.strict else "off",
        }
        self.configuration = self.write("pgpool.conf", *(f"{key} = '{value}'" for key, value in settings.items()))
        self.rules = self.write("pool_hba.conf", "host all all 127.0.0.0/8 scram-sha-256")
        self.write("pool_passwd", *(f"{role}:TEXT{role}-secret" for role in ("admin", "app")))

    def command(self) -> list[str]:
        return [self.program, "--dont-detach", "--config-file", self.configuration, "--hba-file", self.rules]

    def ready(self) -> bool:
        return ask_as_admin(self.port, "SHOW transaction_read_only") == b"on"

    def end(self) -> None:
        if self.process and self.process.poll() is None:
            self.stop()
        super().end()


def balanced(name: str, base: str, quick: bool, keep: Callable[..., Any]) -> None:
    primary = keep(PostgresPrimary(f"{name}-primary", base, quick))
    replica = keep(PostgresReplica(f"{name}-replica", base, quick, primary))
    wait_until(primary.streams, f"{name}: a replica that is waited for")
    keep(Pgpool(f"{name}-pooler", base, quick, primary.port, replica.port))


GROUPS = {"postgres-pgpool": balanced}
