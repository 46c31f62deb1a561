# SPDX-License-Identifier: Apache-2.0
"""Seata's transaction coordinator. It stores its sessions in files, so open transactions survive a kill."""
import os
import pathlib

from .base import HOST, Server, need
from .maven import jars

HERE = pathlib.Path(__file__).resolve().parent


class Seata(Server):
    """The port is that of the TCP protocol. The console listens 10000 above it."""

    start_seconds = 240

    def __init__(self, name: str, base: str, quick: bool) -> None:
        self.java = need("java", "openjdk-17-jdk-headless")
        self.classes = jars("seata") + "/*"
        super().__init__(name, base, quick)
        self.tool([need("javac", "openjdk-17-jdk-headless"), "-J-XX:TieredStopAtLevel=1", "-proc:none",
                   "-cp", self.classes, "-d", ".", str(HERE / "seata_launcher" / "Launcher.java")])
        self.tool([need("gcc", "gcc"), "-shared", "-fPIC", "-o", "loopback.so",
                   str(HERE / "rocketmq_launcher" / "loopback.c")])

    def environment(self) -> dict[str, str]:
        return {**os.environ, "LD_PRELOAD": f"{self.dir}/loopback.so", "SEATA_IP": HOST, "SERVER_NODE": "1"}

    def command(self) -> list[str]:
        settings = {
            "java.net.preferIPv4Stack": "true", "user.home": self.dir, "java.io.tmpdir": self.dir,
            "server.address": HOST, "server.port": self.port + 10000, "server.servicePort": self.port,
            "spring.main.lazy-initialization": "true", "spring.main.banner-mode": "off",
            "transport.minServerPoolSize": 8,
            # The default is 130 s: how long an interrupted commit or rollback waits before it is continued.
            "server.retryDeadThreshold": 5000}
        return [self.java, "-Xmx256m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1",
                "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
                *(f"-D{key}={value}" for key, value in settings.items()),
                "-cp", f"{self.dir}:{self.classes}", "Launcher"]

    def ready(self) -> bool:
        return (pathlib.Path(self.dir) / "ready").read_text() == str(self.running())


KINDS = {"seata": Seata}
