# SPDX-License-Identifier: Apache-2.0
"""Clusters of two nodes that both accept writes: MariaDB with Galera, and MySQL with Group Replication."""
import os
import subprocess
import uuid
from collections.abc import Callable

from .base import HOST, Failure, free_port, need, wait_until
from .mariadb import Mariadb, Mysql

GALERA_LIBRARY = "/usr/lib/galera/libgalera_smm.so"


def ask(server: Mariadb, sql: str) -> str:
    """Runs SQL as the administrator. Returns the output, which is empty after an error."""
    command = [need("mariadb", "mariadb-client"), "--no-defaults", f"-h{HOST}", f"-P{server.port}", "-uadmin",
               "-padmin-secret", "-Ne", sql]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=120)
    return done.stdout.strip()


class GaleraNode(Mariadb):
    """A node without a seed starts the cluster. The others copy its data with rsync."""

    FIRST = "SET wsrep_on=OFF;\n" + Mariadb.FIRST

    def __init__(self, name: str, base: str, quick: bool) -> None:
        if not os.path.exists(GALERA_LIBRARY):
            raise Failure(f"{GALERA_LIBRARY} is missing: package galera-4; `make deps` installs it", 3)
        need("rsync", "rsync")
        super().__init__(name, base, quick)
        self.group_port, self.transfer_port, self.copy_port = free_port(), free_port(), free_port()
        self.seed: GaleraNode | None = None

    def sizes(self) -> list[str]:
        return ["--innodb-buffer-pool-size=64M", "--innodb-log-file-size=16M"]

    def command(self) -> list[str]:
        # The long time-outs keep a node in the cluster on an overloaded machine.
        provider = (f"gmcast.listen_addr=tcp://{HOST}:{self.group_port};ist.recv_addr={HOST}:{self.transfer_port};"
                    f"ist.recv_bind={HOST};gcache.size=16M;evs.suspect_timeout=PT30S;evs.inactive_timeout=PT60S;"
                    "gmcast.peer_timeout=PT30S")
        seed = f"{HOST}:{self.seed.group_port}" if self.seed else ""
        return [*super().command(), "--binlog-format=ROW", "--innodb-autoinc-lock-mode=2", "--wsrep-on=ON",
                f"--wsrep-provider={GALERA_LIBRARY}", f"--wsrep-provider-options={provider}",
                f"--wsrep-cluster-address=gcomm://{seed}", f"--wsrep-node-address={HOST}:{self.group_port}",
                f"--wsrep-node-name={self.name}", "--wsrep-sst-method=rsync",
                f"--wsrep-sst-receive-address={HOST}:{self.copy_port}"]


def galera(name: str, base: str, quick: bool, keep: Callable[..., object]) -> None:
    first, second = (GaleraNode(f"{name}-{number}", base, quick) for number in (1, 2))
    second.seed = first
    keep(first)
    keep(second)
    wait_until(lambda: ask(second, "SHOW STATUS LIKE 'wsrep_local_state_comment'").endswith("Synced"),
               f"{name}: a second node that is in sync")


class GroupMember(Mysql):
    """A member of a multi-primary group. The members talk over their SQL ports, which listen on loopback only."""

    FIRST = "SET sql_log_bin=0;\n" + Mysql.FIRST

    def __init__(self, name: str, base: str, quick: bool, group: str) -> None:
        super().__init__(name, base, quick)
        os.remove(os.path.join(self.data, "auto.cnf"))  # copies of the empty data would share one server UUID
        self.group, self.seed_port = group, self.port

    def command(self) -> list[str]:
        settings = {"group-name": self.group, "start-on-boot": "OFF", "communication-stack": "MYSQL",
                    "local-address": f"{HOST}:{self.port}", "group-seeds": f"{HOST}:{self.seed_port}",
                    "single-primary-mode": "OFF", "enforce-update-everywhere-checks": "ON", "recovery-use-ssl": "ON",
                    "ssl-mode": "REQUIRED", "member-expel-timeout": "60"}
        return [*super().command(), "--performance-schema=ON", f"--server-id={self.port}", f"--report-host={HOST}",
                "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--plugin-load-add=group_replication.so",
                *(f"--group-replication-{key}={value}" for key, value in settings.items())]


def mysql_group(name: str, base: str, quick: bool, keep: Callable[..., object]) -> None:
    if not os.environ.get("NEBIS_MYSQLD"):
        raise Failure(f"{name} needs MySQL: set NEBIS_MYSQLD to its server program", 3)
    group = str(uuid.uuid4())
    first, second = (GroupMember(f"{name}-{number}", base, quick, group) for number in (1, 2))
    second.seed_port = first.port
    keep(first, second)
    start = "START GROUP_REPLICATION USER='admin', PASSWORD='admin-secret'"
    bootstrap = "SET GLOBAL group_replication_bootstrap_group"
    ask(first, f"{bootstrap}=ON; {start}; {bootstrap}=OFF")
    ask(second, start)
    online = ("SELECT COUNT(*) FROM performance_schema.replication_group_members "
              "WHERE member_state='ONLINE' AND NOT @@global.read_only")
    wait_until(lambda: ask(second, online) == "2", f"{name}: two members that are online")


GROUPS = {"mariadb-galera": galera, "mysql-group": mysql_group}
