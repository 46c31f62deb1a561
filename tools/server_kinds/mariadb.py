# SPDX-License-Identifier: Apache-2.0
"""MariaDB and MySQL: alone, with TLS and with a semi-synchronous replica."""
import os
import pwd
import socket
import subprocess

from . import conda
from .base import Failure, HOST, Server, need, wait_until

# The rights that docs/stores.md lists. The user `nebis` has those of a store with `create-schema`, and `app` also those
# of `nebis migrate`. The user `admin` has all rights, for tests that inject faults.
STORE_RIGHTS = "SELECT, INSERT, UPDATE, DELETE, CREATE"
APP_RIGHTS = STORE_RIGHTS + ", ALTER, DROP, INDEX, TRIGGER, LOCK TABLES"
# A new server has these accounts without a password.
DROP_ROOT = "DROP USER IF EXISTS 'root'@'localhost', 'root'@'127.0.0.1', 'root'@'::1';\n"


class Mariadb(Server):
    account: str | None = "mysql"        # as root it warns, and its files would be root's

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.data, self.socket = os.path.join(self.dir, "data"), os.path.join(self.dir, "mysqld.sock")
        self.make_data()
        self.first = os.path.join(self.dir, "first.sql")
        with open(self.first, "w") as file:
            # Not at the end, where a primary already waits for its replica.
            file.write(self.FIRST.replace("CREATE USER", DROP_ROOT + "CREATE USER", 1) if self.strict else self.FIRST)

    def make_data(self):
        self.program = need("mariadbd", "mariadb-server")
        account = pwd.getpwuid(os.geteuid()).pw_name if os.geteuid() != 0 else self.account
        # In a folder of its own for temporary tables: a starting mariadbd removes everybody's from a shared one.
        self.make_once("mariadb", self.data, [
            "env", f"TMPDIR={self.dir}", need("mariadb-install-db", "mariadb-server"), "--no-defaults",
            f"--user={account}", f"--datadir={self.data}", "--auth-root-authentication-method=normal", "--skip-test-db",
            "--skip-name-resolve", "--innodb-log-file-size=4M"])

    def sizes(self):
        return ["--innodb-buffer-pool-size=256M", "--innodb-log-file-size=256M"]

    # Run at every start, so it says what is wanted, not what is to be made.
    FIRST = ("CREATE DATABASE IF NOT EXISTS app CHARACTER SET utf8mb4;\n"
             "CREATE USER IF NOT EXISTS 'app'@'%' IDENTIFIED BY 'app-secret';\n"
             f"GRANT {APP_RIGHTS} ON app.* TO 'app'@'%';\n"
             "CREATE USER IF NOT EXISTS 'nebis'@'%' IDENTIFIED BY 'app-secret';\n"
             f"GRANT {STORE_RIGHTS} ON app.* TO 'nebis'@'%';\n"
             "CREATE USER IF NOT EXISTS 'admin'@'%' IDENTIFIED BY 'admin-secret';\n"
             "GRANT ALL ON *.* TO 'admin'@'%' WITH GRANT OPTION;\n")

    def command(self):
        words = [self.program, "--no-defaults", f"--datadir={self.data}", f"--port={self.port}",
                 f"--bind-address={HOST}", f"--socket={self.socket}", f"--pid-file={self.data}/pid",
                 f"--init-file={self.first}", "--skip-name-resolve", "--max-connections=200",
                 "--tmpdir=" + self.dir, *self.sizes()]
        if self.quick:
            words += ["--innodb-flush-log-at-trx-commit=0", "--innodb-flush-method=nosync"]
        if self.tls:
            words += [f"--ssl-cert={self.ca}", f"--ssl-key={self.key}", "--require-secure-transport=ON"]
        return words

    def ready(self):
        """It greets, as this very process: the file is written after the port is open and before the greeting."""
        with socket.create_connection((HOST, self.port), timeout=2) as link:
            if not link.recv(16):
                return False
        with open(os.path.join(self.data, "pid")) as file:
            return file.read().strip() == str(self.process.pid)


class Mysql(Mariadb):
    """Oracle's server, which Debian doesn't have: NEBIS_MYSQLD names the program."""

    def find_program(self) -> str:
        program = os.environ["NEBIS_MYSQLD"]
        if not os.access(program, os.X_OK):
            raise Failure(f"NEBIS_MYSQLD is no program: {program}", 3)
        return program

    def make_data(self):
        self.program = self.find_program()
        self.make_once("mysql", self.data, [self.program, "--no-defaults", "--initialize-insecure", f"--datadir={self.data}",
                                            "--innodb-redo-log-capacity=8M", "--innodb-flush-method=nosync"])

    def sizes(self):
        return ["--innodb-buffer-pool-size=256M", "--innodb-redo-log-capacity=32M"]

    def command(self):
        # A binary log is its default, and is flushed like InnoDB's.
        return super().command() + ["--mysqlx=OFF", "--performance-schema=OFF", f"--sync-binlog={int(not self.quick)}",
                                    "--cte-max-recursion-depth=1000000", "--log-bin-trust-function-creators=ON"]


def mysql_program() -> str:
    if folder := os.environ.get("NEBIS_MYSQL_BIN"):
        return os.path.join(folder, "mysqld")
    prefix = conda.install("mysql-server", "8.4", "set NEBIS_MYSQL_BIN to the folder of its mysqld")
    return str(prefix / "bin" / "mysqld")


class Mysql84(Mysql):
    """MySQL 8.4 from conda-forge. It can run beside MariaDB, and NEBIS_MYSQLD does not affect it."""

    account = None  # the program is in the caller's home folder, which other users may not enter

    def find_program(self) -> str:
        return mysql_program()

    def command(self) -> list[str]:
        # The passwords are public, so SQL must not read or write the caller's files.
        return super().command() + ["--secure-file-priv=NULL"] + (["--user=root"] if os.geteuid() == 0 else [])


class MariadbTls(Mariadb):
    tls = True


class MysqlTls(Mysql):
    tls = True


class MariadbPrimary(Mariadb):
    """Nothing is committed, nor seen by others, before a replica has it. Its start waits for none."""

    FIRST = Mariadb.FIRST + "SET GLOBAL rpl_semi_sync_master_enabled=ON;\n"

    def command(self):
        return super().command() + ["--server-id=1", "--log-bin=binlog", "--rpl-semi-sync-master-wait-point=AFTER_SYNC",
                                    "--rpl-semi-sync-master-timeout=4294967295", f"--sync-binlog={int(not self.quick)}"]


class MariadbReplica(Mariadb):
    def command(self):
        return super().command() + ["--server-id=2", "--read-only=ON", "--rpl-semi-sync-slave-enabled=ON"]


class MysqlPrimary(Mysql):
    """As MariadbPrimary."""

    FIRST = Mysql.FIRST + "SET GLOBAL rpl_semi_sync_source_enabled=ON;\n"

    def command(self):
        return super().command() + ["--server-id=1", "--gtid-mode=ON", "--enforce-gtid-consistency=ON",
                                    "--plugin-load-add=semisync_source.so", "--rpl-semi-sync-source-timeout=4294967295"]


class MysqlReplica(Mysql):
    def make_data(self):
        super().make_data()
        os.remove(os.path.join(self.data, "auto.cnf"))  # a copy of the empty data has the primary's UUID

    def command(self):
        return super().command() + ["--server-id=2", "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--read-only=ON",
                                    "--plugin-load-add=semisync_replica.so", "--rpl-semi-sync-replica-enabled=ON"]


class Mysql84Primary(MysqlPrimary, Mysql84):
    tls = True


class Mysql84Replica(MysqlReplica, Mysql84):
    pass


def replicated(name, base, quick, keep, primary_type, replica_type):
    client = need("mariadb", "mariadb-client")

    def ask(server, sql):
        return subprocess.run([client, "--no-defaults", f"-h{HOST}", f"-P{server.port}", "-uadmin", "-padmin-secret",
                               "-Ne", sql],
                              stdin=subprocess.DEVNULL, capture_output=True, check=True, timeout=30).stdout

    primary = keep(primary_type(f"{name}-primary", base, quick))
    replica = keep(replica_type(f"{name}-replica", base, quick))
    if isinstance(primary, Mysql):
        ask(replica,
            f"CHANGE REPLICATION SOURCE TO SOURCE_HOST='{HOST}', SOURCE_PORT={primary.port}, SOURCE_USER='admin', "
            "SOURCE_PASSWORD='admin-secret', SOURCE_CONNECT_RETRY=1, SOURCE_AUTO_POSITION=1, SOURCE_SSL=1; START REPLICA")
    else:
        ask(replica,
            f"CHANGE MASTER TO MASTER_HOST='{HOST}', MASTER_PORT={primary.port}, MASTER_USER='admin', "
            "MASTER_PASSWORD='admin-secret', MASTER_CONNECT_RETRY=1, MASTER_USE_GTID=slave_pos; START SLAVE")
    wait_until(lambda: ask(primary, "SHOW STATUS LIKE 'Rpl_semi_sync_%_clients'").split()[-1] == b"1",
               f"{name}: a replica that is waited for")


def mariadb_replicated(*arguments):
    types = (MysqlPrimary, MysqlReplica) if KINDS["mariadb"] is Mysql else (MariadbPrimary, MariadbReplica)
    replicated(*arguments, *types)


def mysql_tls_replicated(*arguments):
    replicated(*arguments, Mysql84Primary, Mysql84Replica)


KINDS = {"mariadb": Mariadb, "mariadb-tls": MariadbTls, "mysql": Mysql84}
if os.environ.get("NEBIS_MYSQLD"):
    KINDS.update({"mariadb": Mysql, "mariadb-tls": MysqlTls})
GROUPS = {"mariadb-replicated": mariadb_replicated, "mysql-tls-replicated": mysql_tls_replicated}
