# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL: alone, with TLS and with a synchronous standby. NEBIS_POSTGRES_BIN names another version's bin folder.

The role `app` has the rights that docs/stores.md lists for a role that also makes the tables. The superuser
`admin` is for the tests' own set-up and fault injection; `app` may read and write the tables that it makes."""
import glob
import os
import re
import signal
import subprocess
from pathlib import Path

from .base import Failure, HOST, IPC_RMID, STOP_SECONDS, Server, libc, need, wait_until

ROLES = """ALTER ROLE admin PASSWORD 'admin-secret'
CREATE ROLE app LOGIN PASSWORD 'app-secret'
REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC
REVOKE CREATE ON SCHEMA public FROM PUBLIC
GRANT CREATE ON SCHEMA public TO app
ALTER DEFAULT PRIVILEGES FOR ROLE admin IN SCHEMA public GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO app
ALTER DEFAULT PRIVILEGES FOR ROLE admin IN SCHEMA public GRANT USAGE ON SEQUENCES TO app"""
INITIALIZE = ('"$1" -D "$3" -A trust -U admin --no-sync -E UTF8 --locale=C.UTF-8 && '
              'echo "$4" | "$2" --single -F -D "$3" -c exit_on_error=on -c password_encryption=scram-sha-256 postgres')


def admin_url(port: int) -> str:
    return f"postgres://admin:admin-secret@{HOST}:{port}/postgres"


def ask_as_admin(port: int, sql: str) -> bytes:
    """Returns the statement's output, which is empty after an error."""
    return subprocess.run([need("psql", "postgresql-client-15"), "-XAtc", sql, admin_url(port)],
                          stdin=subprocess.DEVNULL, capture_output=True, timeout=10, check=False).stdout.strip()


def programs_folder() -> str:
    """The newest version in the folders of Debian and of PostgreSQL's own RPMs, or else the one on PATH."""
    if folder := os.environ.get("NEBIS_POSTGRES_BIN"):
        return folder
    installed = glob.glob("/usr/lib/postgresql/*/bin/postgres") + glob.glob("/usr/pgsql-*/bin/postgres")
    newest = max(installed, key=lambda path: list(map(int, re.findall(r"\d+", path))), default=None)
    return os.path.dirname(os.path.realpath(newest or need("postgres", "postgresql")))


class Postgres(Server):
    account = "postgres"                 # it refuses root
    death_signal = signal.SIGQUIT        # SIGKILL would leave its shared memory behind
    stop_signal = signal.SIGINT          # "fast": doesn't wait for clients

    def __init__(self, *arguments):
        self.bin = programs_folder()
        if not os.path.exists(f"{self.bin}/postgres"):
            raise Failure(f"{self.bin}/postgres is missing: correct NEBIS_POSTGRES_BIN", 3)
        super().__init__(*arguments)
        self.data = os.path.join(self.dir, "data")
        self.fill()

    def fill(self):
        self.make_once("postgres", self.data, [
            "sh", "-c", INITIALIZE, "sh", f"{self.bin}/initdb", f"{self.bin}/postgres", self.data, ROLES])
        method = "scram-sha-256" if self.strict else "trust"
        with open(os.path.join(self.data, "pg_hba.conf"), "w") as file:
            for database in ("all", "replication"):
                # Networks of their own have other loopback addresses.
                file.write(f"local {database} all {method}\nhost {database} all 127.0.0.0/8 {method}\n")

    def command(self):
        settings = [f"unix_socket_directories={self.dir}", "max_connections=200", "dynamic_shared_memory_type=mmap",
                    f"listen_addresses={HOST}", "password_encryption=scram-sha-256"]
        if self.quick:
            settings += ["fsync=off", "synchronous_commit=off", "full_page_writes=off"]
        if self.tls:
            settings += ["ssl=on", f"ssl_cert_file={self.ca}", f"ssl_key_file={self.key}"]
        return [f"{self.bin}/postgres", "-D", self.data, "-p", str(self.port)] + \
            [word for setting in settings for word in ("-c", setting)]

    def pid_file(self):
        try:
            with open(os.path.join(self.data, "postmaster.pid")) as file:
                return file.read().splitlines()
        except OSError:
            return []

    def ready(self):
        lines = self.pid_file()
        return len(lines) >= 8 and lines[0] == str(self.process.pid) and lines[7].strip() in ("ready", "standby")

    def end(self):
        if self.process and self.process.poll() is None:
            self.resume()
            self.process.send_signal(signal.SIGQUIT)
            try:
                self.process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                self.kill()
        lines = self.pid_file()  # there only after a kill: then its System V segment is still there, too
        if len(lines) >= 7 and len(lines[6].split()) == 2:
            libc.shmctl(int(lines[6].split()[1]), IPC_RMID, None)


class PostgresTls(Postgres):
    tls = True


class PostgresPrimary(Postgres):
    """Nothing is committed before a replica has it, whenever there is one to wait for."""

    def fill(self):
        super().fill()
        with open(os.path.join(self.data, "postgresql.conf"), "a") as file:
            file.write("synchronous_standby_names = '*'\n")

    def streams(self):
        return ask_as_admin(self.port, "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'") == b"1"


class PostgresReplica(Postgres):
    def __init__(self, name, base, quick, primary):
        self.primary = primary
        super().__init__(name, base, quick)

    def fill(self):
        self.tool([f"{self.bin}/pg_basebackup", "-d", admin_url(self.primary.port), "-D", self.data, "-R",
                   "-X", "stream", "-c", "fast", "--no-sync"])
        rules = Path(self.data, "pg_hba.conf")  # the copy may ask for TLS, which only the primary has
        rules.write_text(rules.read_text().replace("hostssl ", "host "))

    def command(self):
        # Its primary's setting came with the copy; when it is promoted there is nobody to wait for.
        return super().command() + ["-c", "synchronous_standby_names="]


class PostgresTlsPrimary(PostgresPrimary):
    """Refuses clients without TLS, except its replica."""

    tls = True

    def fill(self):
        super().fill()
        rules = Path(self.data, "pg_hba.conf")
        rules.write_text(rules.read_text().replace("host all", "hostssl all"))


def replicated(name, base, quick, keep, primary_type=PostgresPrimary):
    primary = keep(primary_type(f"{name}-primary", base, quick))
    keep(PostgresReplica(f"{name}-replica", base, quick, primary))
    wait_until(primary.streams, f"{name}: a replica that is waited for")
    return primary


def tls_replicated(name, base, quick, keep):
    return replicated(name, base, quick, keep, PostgresTlsPrimary)


KINDS = {"postgres": Postgres, "postgres-tls": PostgresTls}
GROUPS = {"postgres-replicated": replicated, "postgres-tls-replicated": tls_replicated}
