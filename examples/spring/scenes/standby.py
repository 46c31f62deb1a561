# SPDX-License-Identifier: Apache-2.0
"""A primary whose synchronous standby is behind a proxy. Delaying the standby's replies delays every commit."""
import contextlib
import subprocess
from abc import ABC, abstractmethod

from stage import HOST, Mariadb, Options, Servers, expect, wait_for


class Primary(ABC):
    """The servers and the proxy end with `stack`."""

    group: str  # of tools/servers

    def __init__(self, stack: contextlib.ExitStack, options: Options) -> None:
        self.servers = stack.enter_context(Servers(self.group))
        self.port = self.servers.port(f"{self.group}-primary")
        self.proxy = stack.enter_context(subprocess.Popen([options.proxy, "--to", str(self.port)], text=True,
                                                          stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.redirect_standby(self.servers.port(f"{self.group}-replica"), self.relay_to(int(self.read_proxy())))
        self.tell_proxy("wait connections 1")
        wait_for("the standby to connect through the proxy", self.has_standby)

    def relay_to(self, proxy_port: int) -> int:
        """Returns the port to which the standby connects."""
        return proxy_port

    def read_proxy(self) -> str:
        assert self.proxy.stdout
        return self.proxy.stdout.readline().strip()

    def tell_proxy(self, command: str) -> None:
        print(command, file=self.proxy.stdin, flush=True)
        expect(not self.read_proxy().startswith("error"), f"the proxy refused `{command}`")

    def delay_commits(self, seconds: float) -> None:
        self.tell_proxy(f"delay to-server {round(seconds * 1000)}")

    def stall_commits(self) -> None:
        self.tell_proxy("black-hole on")

    def heal(self) -> None:
        self.tell_proxy("heal")

    @abstractmethod
    def redirect_standby(self, standby_port: int, proxy_port: int) -> None: ...

    @abstractmethod
    def has_standby(self) -> bool: ...

    @abstractmethod
    def rows(self, sql: str, database: str = "") -> list[list[str]]:
        """Runs SQL as the administrator."""

    @abstractmethod
    def create_database(self, name: str) -> str:
        """Creates a database in which `app` may create tables. Returns its URL without a login."""

    @abstractmethod
    def sessions(self) -> dict[str, int]:
        """Returns the number of sessions of `app` in each database."""


class PostgresPrimary(Primary):
    group = "postgres-replicated"

    def rows(self, sql: str, database: str = "", port: int = 0) -> list[list[str]]:
        url = f"postgres://admin:admin-secret@{HOST}:{port or self.port}/{database or 'postgres'}"
        done = subprocess.run(["psql", "-XAtq", "-vON_ERROR_STOP=1", url], input=sql, capture_output=True, text=True,
                              check=False)
        expect(done.returncode == 0, done.stderr)
        return [line.split("|") for line in done.stdout.splitlines()]

    def redirect_standby(self, standby_port: int, proxy_port: int) -> None:
        self.rows(f"ALTER SYSTEM SET primary_conninfo = 'host={HOST} port={proxy_port} user=admin "
                  "password=admin-secret application_name=delayed'; SELECT pg_reload_conf()", port=standby_port)

    def has_standby(self) -> bool:
        return self.rows("SELECT application_name, sync_state FROM pg_stat_replication") == [["delayed", "sync"]]

    def create_database(self, name: str) -> str:
        self.rows(f"CREATE DATABASE {name} OWNER app")
        self.rows("GRANT CREATE ON SCHEMA public TO app; "
                  "ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT ON TABLES TO app", name)
        return f"postgresql://{HOST}:{self.port}/{name}"

    def sessions(self) -> dict[str, int]:
        return {name: int(count) for name, count in
                self.rows("SELECT datname, count(*) FROM pg_stat_activity WHERE usename = 'app' GROUP BY 1")}


class MariadbPrimary(Primary):
    group = "mariadb-replicated"

    def rows(self, sql: str, database: str = "") -> list[list[str]]:
        return Mariadb(self.port, database or "app").rows(sql)

    def redirect_standby(self, standby_port: int, proxy_port: int) -> None:
        self.is_mariadb = "MariaDB" in self.rows("SELECT version()")[0][0]  # MySQL may stand in for it
        change = "MASTER TO MASTER_PORT" if self.is_mariadb else "REPLICATION SOURCE TO SOURCE_PORT"
        Mariadb(standby_port).rows(f"STOP REPLICA; CHANGE {change} = {proxy_port}; START REPLICA")

    def has_standby(self) -> bool:
        return self.rows("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_clients'")[0][1] != "0"

    def create_database(self, name: str) -> str:
        self.rows(f"CREATE DATABASE {name}; GRANT ALL ON {name}.* TO app")
        return f"{'mariadb' if self.is_mariadb else 'mysql'}://{HOST}:{self.port}/{name}"

    def sessions(self) -> dict[str, int]:
        return {name: int(count) for name, count in
                self.rows("SELECT db, count(*) FROM information_schema.processlist WHERE user = 'app' GROUP BY 1")}
