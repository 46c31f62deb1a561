# SPDX-License-Identifier: Apache-2.0
"""ZooKeeper: alone and as an ensemble."""
import os
import socket

from .base import Failure, HOST, Server, free_port
from .maven import java_tool


class Zookeeper(Server):
    """One server, or a member of a group; its group's port is 10000 above the clients'."""

    CLASSES = ("/usr/share/java/zookeeper.jar", "/usr/share/java/slf4j-simple.jar")  # the latter logs to stderr

    def __init__(self, *arguments):
        self.program = java_tool("java")
        for path in self.CLASSES:
            if not os.path.exists(path):
                raise Failure(f"{path} is missing: package libzookeeper-java; `make deps` installs it", 3)
        super().__init__(*arguments)
        self.election = free_port()
        self.configure([self])

    def configure(self, group):
        """Sessions may be short, so that tests see them end. Each election of a leader that hangs costs `initLimit`."""
        data = os.path.join(self.dir, "data")
        os.makedirs(data, exist_ok=True)
        lines = ["tickTime=500", "initLimit=16", "syncLimit=10", "minSessionTimeout=500", "maxSessionTimeout=60000",
                 f"dataDir={data}", f"clientPort={self.port}", f"clientPortAddress={HOST}", "maxClientCnxns=0",
                 "admin.enableServer=false", "4lw.commands.whitelist=srvr",
                 f"forceSync={'no' if self.quick else 'yes'}"]
        if len(group) > 1:
            lines += [f"server.{n}={HOST}:{one.port + 10000}:{one.election}" for n, one in enumerate(group, 1)]
            with open(os.path.join(data, "myid"), "w") as file:
                file.write(str(group.index(self) + 1))
        with open(os.path.join(self.dir, "zoo.cfg"), "w") as file:
            file.write("\n".join(lines) + "\n")

    def command(self):
        return [self.program, "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
                f"-Djava.io.tmpdir={self.dir}", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dzookeeper.jmx.log4j.disable=true", "-cp", ":".join(self.CLASSES),
                "org.apache.zookeeper.server.quorum.QuorumPeerMain", os.path.join(self.dir, "zoo.cfg")]

    def ready(self):
        """It serves sessions, in a group with a leader. (`ruok` says yes before that.)"""
        with socket.create_connection((HOST, self.port), timeout=2) as link:
            link.sendall(b"srvr")
            said = b""
            while more := link.recv(4096):
                said += more
            return b"\nMode: " in said


def zookeeper_cluster(name, base, quick, keep):
    members = [Zookeeper(f"{name}-{n}", base, quick) for n in (1, 2, 3)]
    for member in members:
        member.configure(members)
    keep(*members)


KINDS = {"zookeeper": Zookeeper}
GROUPS = {"zookeeper-cluster": zookeeper_cluster}
