# SPDX-License-Identifier: Apache-2.0
"""MongoDB: one member, a standalone server with TLS, a replica set of three, and two shards behind mongos."""
import os
import pathlib
import socket
import ssl
import struct
from collections.abc import Callable
from typing import Any

from . import conda
from .base import HOST, Failure, Server, wait_until

VERSION = "8.0"
OP_MSG = 2013
OK = b"\x01ok\0" + struct.pack("<d", 1)


def program(name: str) -> str:
    """Debian has no MongoDB, so conda-forge's is installed once."""
    if folder := os.environ.get("NEBIS_MONGODB_BIN"):
        return os.path.join(folder, name)
    prefix = conda.install("mongodb", VERSION, "set NEBIS_MONGODB_BIN to the folder of mongod and mongos")
    return str(prefix / "bin" / name)


def element(key: str, value: Any) -> bytes:
    """Enough BSON for the set-up commands. The package has no shell, and these tools need only Python."""
    name = key.encode() + b"\0"
    if isinstance(value, bool):
        return b"\x08" + name + bytes([value])
    if isinstance(value, int):
        return b"\x10" + name + struct.pack("<i", value)
    if isinstance(value, str):
        return b"\x02" + name + struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0"
    if isinstance(value, list):
        return b"\x04" + name + document({str(index): item for index, item in enumerate(value)})
    return b"\x03" + name + document(value)


def document(fields: dict[str, Any]) -> bytes:
    body = b"".join(element(key, value) for key, value in fields.items())
    return struct.pack("<i", len(body) + 5) + body + b"\0"


class Mongo(Server):
    start_seconds = 120

    def __init__(self, name: str, base: str, quick: bool, *flags: str) -> None:
        super().__init__(name, base, quick)
        self.flags = ["--bind_ip", HOST, "--port", str(self.port), "--nounixsocket", "--quiet",
                      "--setParameter", "enableTestCommands=1",
                      "--setParameter", "diagnosticDataCollectionEnabled=false", *flags]
        self.address = f"{HOST}:{self.port}"

    def command(self) -> list[str]:
        return [program("mongod"), "--dbpath", self.dir, "--wiredTigerCacheSizeGB", "0.25", *self.flags]

    def secret_file(self, name: str, text: str) -> str:
        file = pathlib.Path(self.dir, name)
        file.touch(0o600)
        file.write_text(text)
        return str(file)

    def ask(self, **command: Any) -> bytes:
        body = bytes(5) + document(command | {"$db": "admin"})
        link = socket.create_connection((HOST, self.port), self.start_seconds)
        if self.tls:
            link = ssl.create_default_context(cafile=self.ca).wrap_socket(link, server_hostname="localhost")
        with link, link.makefile("rb") as reply:
            link.sendall(struct.pack("<4i", len(body) + 16, 1, 0, OP_MSG) + body)
            return reply.read(max(0, int.from_bytes(reply.read(4), "little") - 4))

    def run(self, **command: Any) -> None:
        if OK not in (reply := self.ask(**command)):
            raise Failure(f"{self.name}: {next(iter(command))} failed: {reply[:600]!r}")

    def ready(self) -> bool:
        return OK in self.ask(hello=1)

    def is_primary(self) -> bool:
        return element("isWritablePrimary", True) in self.ask(hello=1)


class MongoTls(Mongo):
    tls = True

    def command(self) -> list[str]:
        pem = self.secret_file("server.pem", pathlib.Path(self.key).read_text() + pathlib.Path(self.ca).read_text())
        return [*super().command(), "--tlsMode", "requireTLS", "--tlsCertificateKeyFile", pem, "--tlsCAFile", self.ca,
                "--tlsAllowConnectionsWithoutCertificates"]


class Mongos(Mongo):
    def command(self) -> list[str]:
        return [program("mongos"), *self.flags]


def initiate(set_name: str, *members: Mongo) -> None:
    members[0].run(replSetInitiate={
        "_id": set_name, "members": [{"_id": index, "host": one.address} for index, one in enumerate(members)],
        "settings": {"electionTimeoutMillis": 3000, "heartbeatIntervalMillis": 500}})
    wait_until(lambda: any(one.is_primary() for one in members), "a MongoDB primary")


def one_member(name: str, base: str, quick: bool, keep: Callable[..., Any]) -> None:
    server = Mongo(name, base, quick, "--replSet", "nebis")
    server.flags += ["--keyFile", server.secret_file("members.key", os.urandom(16).hex())]
    initiate("nebis", keep(server))
    server.run(createUser="admin", pwd="admin-secret", roles=["root"])


def replicated(name: str, base: str, quick: bool, keep: Callable[..., Any]) -> None:
    members = [Mongo(f"{name}-{number}", base, quick, "--replSet", "nebis") for number in (1, 2, 3)]
    keep(*members)
    initiate("nebis", *members)
    wait_until(lambda: sum(element("secondary", True) in one.ask(hello=1) for one in members) == 2, "two secondaries")


def sharded(name: str, base: str, quick: bool, keep: Callable[..., Any]) -> None:
    config = Mongo(f"{name}-config", base, quick, "--replSet", "first", "--configsvr")
    shard = Mongo(f"{name}-shard", base, quick, "--replSet", "second", "--shardsvr")
    keep(config, shard)
    initiate("first", config)
    initiate("second", shard)
    router = keep(Mongos(f"{name}-router", base, quick, "--configdb", f"first/{config.address}"))
    router.run(addShard=f"second/{shard.address}")
    router.run(transitionFromDedicatedConfigServer=1)  # the config server becomes the other shard


KINDS = {"mongodb-tls": MongoTls}
GROUPS = {"mongodb": one_member, "mongodb-replicated": replicated, "mongodb-sharded": sharded}
