# SPDX-License-Identifier: Apache-2.0
"""Slow readers and uploaders, the small payments among them, and the service that they call."""
import asyncio
import contextlib
import re
import socket
import time
from collections import Counter
from typing import Self

from processes import HOST, PATIENCE_SECONDS

RESPONSES = {b"/pay": b"paid", b"/upload": b"received", b"/report": b"r" * 1_000_000, b"/download": b"d" * 2_000_000}
UPLOAD_BYTES = 8 << 20
UPLOAD_START = b"u" * (1 << 20)
CLIENTS_PER_PAYMENT = 30


def head(method: str, path: str, key: str | None = None, length: int = 0) -> bytes:
    lines = [f"{method} {path} HTTP/1.1", "Host: shop.test", "Authorization: Bearer crowd", f"Content-Length: {length}"]
    if key is not None:
        lines.append(f"Idempotency-Key: {key:-<24}")
    return "\r\n".join([*lines, "", ""]).encode()


def field(message: bytes, name: bytes) -> bytes:
    found = re.search(rb"\r\n%s: ([^\r]*)" % name, message, re.IGNORECASE)
    return found[1] if found else b""


class Service:
    """Counts how often each key arrives."""

    def __init__(self) -> None:
        self.keys: Counter[tuple[str, str]] = Counter()  # by path and key

    async def __aenter__(self) -> Self:
        self.server = await asyncio.start_server(self.serve, HOST, 0, backlog=4096)
        self.port: int = self.server.sockets[0].getsockname()[1]
        return self

    async def __aexit__(self, *_: object) -> None:
        self.server.close()
        self.server.abort_clients()
        await self.server.wait_closed()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            while True:
                request = await reader.readuntil(b"\r\n\r\n")
                await reader.readexactly(int(field(request, b"Content-Length") or 0))
                path = request.split(b" ")[1]
                if key := field(request, b"Idempotency-Key"):
                    self.keys[path.decode(), key.decode()] += 1
                writer.writelines([b"HTTP/1.1 201 Created\r\nContent-Length: %d\r\n\r\n" % len(RESPONSES[path]),
                                   RESPONSES[path]])
                await writer.drain()


class Crowd:
    """Its clients take turns: a new key, a download, a replay and an upload. None reads more than its first byte."""

    def __init__(self, port: int, size: int) -> None:
        self.port, self.size = port, size
        self.stored = size // 30 + 1  # so many responses do not fit the cache
        self.sockets: list[socket.socket] = []

    async def exchange(self, path: str, key: str) -> tuple[int, bool]:
        """Returns the status and whether the response is a replay. The status is 0 if the response breaks off."""
        reader, writer = await asyncio.open_connection(HOST, self.port)
        with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            writer.write(head("POST", path, key))
            response = await reader.readuntil(b"\r\n\r\n")
            await reader.readexactly(int(field(response, b"Content-Length")))
            return int(response.split(b" ")[1]), field(response, b"Idempotency-Replayed") == b"true"
        return 0, False

    async def stall(self, number: int) -> None:
        """Returns when the proxy has begun to respond, has taken the start of the upload, or has given up."""
        loop = asyncio.get_running_loop()
        self.sockets.append(client := socket.socket())
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 << 10)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
        client.setblocking(False)
        reads = [head("POST", "/report", f"report-{number}"), head("GET", "/download"),
                 head("POST", "/report", f"stored-{number // 4 % self.stored}")]
        with contextlib.suppress(ConnectionError):
            await loop.sock_connect(client, (HOST, self.port))
            if number % 4 < len(reads):
                await loop.sock_sendall(client, reads[number % 4])
                await loop.sock_recv(client, 1)
            else:
                await loop.sock_sendall(client, head("POST", "/upload", f"upload-{number}", UPLOAD_BYTES))
                await loop.sock_sendall(client, UPLOAD_START)

    async def visit(self) -> list[int]:
        """Returns the statuses of the payments. Each is sent once."""
        for number in range(self.stored):
            await self.exchange("/report", f"stored-{number}")
        clients, payments = [], []
        for number in range(self.size):
            clients.append(asyncio.create_task(self.stall(number)))
            if (number + 1) % CLIENTS_PER_PAYMENT == 0:
                payments.append(asyncio.create_task(self.exchange("/pay", f"pay-{number}")))
                await asyncio.sleep(0.03)
        # Uploads that wait for room would keep this going for the proxy's whole time-out.
        await asyncio.gather(*(client for number, client in enumerate(clients) if number % 4 != 3))
        statuses = [status for status, _ in await asyncio.gather(*payments)]
        statuses.append((await self.exchange("/pay", "pay-last"))[0])
        for client in clients:
            client.cancel()
        await asyncio.gather(*clients, return_exceptions=True)
        return statuses

    def leave(self) -> None:
        for client in self.sockets:
            client.close()

    async def count_held(self, requests: list[tuple[str, str]]) -> int:
        """Retries these paths and keys, and returns how many get no replay."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        held = 0
        for path, key in requests:
            while (result := await self.exchange(path, key))[0] != 201 and time.monotonic() < deadline:
                await asyncio.sleep(0.01)
            held += result != (201, True)
        return held
