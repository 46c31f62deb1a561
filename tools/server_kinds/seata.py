# SPDX-License-Identifier: Apache-2.0
"""Seata's transaction coordinator, and a service whose AT branches write to MariaDB and PostgreSQL."""
import os
import pathlib
from collections.abc import Callable

from . import mariadb, postgres
from .base import HOST, Server, need
from .maven import jars, java_tool

HERE = pathlib.Path(__file__).resolve().parent
WITNESS = HERE.parents[1] / "drivers" / "coordinators" / "seata" / "witness.sql"


class JavaServer(Server):
    """Runs a class of seata_launcher/, which writes its pid to the file `ready` once it serves."""

    start_seconds = 240

    def __init__(self, name: str, base: str, quick: bool, libraries: str, main: str) -> None:
        self.java, self.main = java_tool("java"), main
        self.classes = jars(libraries) + "/*"
        super().__init__(name, base, quick)
        self.tool([java_tool("javac"), "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC",
                   "-proc:none", "-cp", self.classes, "-d", ".", str(HERE / "seata_launcher" / f"{main}.java")])

    def java_command(self, settings: dict[str, object]) -> list[str]:
        settings = {"java.net.preferIPv4Stack": "true", "user.home": self.dir, "java.io.tmpdir": self.dir, **settings}
        return [self.java, "-Xmx256m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1",
                "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
                *(f"-D{key}={value}" for key, value in settings.items()),
                "-cp", f"{self.dir}:{self.classes}", self.main]

    def ready(self) -> bool:
        return (pathlib.Path(self.dir) / "ready").read_text() == str(self.running())


class Seata(JavaServer):
    """The port is that of the TCP protocol. Sessions are stored in files, so open transactions survive a kill."""

    def __init__(self, name: str, base: str, quick: bool) -> None:
        super().__init__(name, base, quick, "seata", "Launcher")
        # Seata has no setting for the address on which it listens.
        self.tool([need("gcc", "gcc"), "-shared", "-fPIC", "-o", "loopback.so",
                   str(HERE / "rocketmq_launcher" / "loopback.c")])

    def environment(self) -> dict[str, str]:
        return {**os.environ, "LD_PRELOAD": f"{self.dir}/loopback.so", "SEATA_IP": HOST, "SERVER_NODE": "1"}

    def command(self) -> list[str]:
        return self.java_command({
            "server.address": HOST, "server.port": self.port + 10000, "server.servicePort": self.port,
            "transport.minServerPoolSize": 16,
            # How long an interrupted commit or rollback waits before it is continued. The default is 130 s.
            "server.retryDeadThreshold": 5000})


class Branch(JavaServer):
    def __init__(self, name: str, base: str, quick: bool, servers: tuple[Server, Server, Server]) -> None:
        super().__init__(name, base, quick, "seata-client", "Branch")
        self.coordinator, self.mariadb, self.postgres = servers

    def command(self) -> list[str]:
        return [*self.java_command({"config.type": "file", "config.file.name": "file.conf", "registry.type": "file",
                                    "service.vgroupMapping.default_tx_group": "default",
                                    "service.default.grouplist": f"{HOST}:{self.coordinator.port}",
                                    "org.slf4j.simpleLogger.defaultLogLevel": "warn"}),
                str(self.port), str(self.mariadb.port), str(self.postgres.port), str(WITNESS)]


def seata_at(name: str, base: str, quick: bool, keep: Callable[..., Server]) -> None:
    servers = (Seata(f"{name}-coordinator", base, quick), mariadb.KINDS["mariadb"](f"{name}-mariadb", base, quick),
               postgres.KINDS["postgres"](f"{name}-postgres", base, quick))
    keep(*servers)
    keep(Branch(f"{name}-branch", base, quick, servers))


KINDS = {"seata": Seata}
GROUPS = {"seata-at": seata_at}
