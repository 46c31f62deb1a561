# SPDX-License-Identifier: Apache-2.0
"""twemproxy in front of two Redis servers."""
import socket
from collections.abc import Callable
from typing import Any

from .base import HOST, Server, need
from .redis import ADMIN_PASSWORD, Redis


class Twemproxy(Server):
    """Its statistics port is 10000 above the clients' port."""

    def __init__(self, name: str, base: str, quick: bool, shards: list[Redis]) -> None:
        self.program = need("nutcracker", "nutcracker")
        super().__init__(name, base, quick)
        lines = ["nebis:", f"  listen: {HOST}:{self.port}", "  redis: true", '  hash_tag: "{}"', "  servers:"]
        lines += [f"    - {HOST}:{shard.port}:1" for shard in shards]
        if self.strict:
            lines.append(f"  redis_auth: {ADMIN_PASSWORD}")
        self.file = self.write("nutcracker.yml", *lines)

    def command(self) -> list[str]:
        return [self.program, "--conf-file", self.file, "--stats-addr", HOST, "--stats-port", str(self.port + 10000)]

    def ready(self) -> bool:
        with socket.create_connection((HOST, self.port), timeout=2) as link:
            link.sendall(b"*1\r\n$4\r\nPING\r\n")
            return link.recv(64).startswith(b"-NOAUTH" if self.strict else b"+PONG")


def twemproxy(name: str, base: str, quick: bool, keep: Callable[..., Any]) -> None:
    shards = [keep(Redis(f"{name}-{n}", base, quick)) for n in (1, 2)]
    keep(Twemproxy(f"{name}-proxy", base, quick, shards))


GROUPS = {"twemproxy": twemproxy}
