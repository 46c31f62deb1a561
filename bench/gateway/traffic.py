# SPDX-License-Identifier: Apache-2.0
"""The requests of the benchmark, and the check of what reached the service."""
import http.client
import json
import secrets
import socket
import ssl
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from contestants import RESPONSE_BODY, Contestant
from processes import HOST, PATIENCE_SECONDS, Server

CONNECTIONS = 64
TURN_REQUESTS = 1000
NUMBER = "#" * 12  # load.lua puts each key's number here

REQUEST_BODY = json.dumps({
    "reference": "R-7730041268", "buyer": {"number": 90417, "mail": "mei@example.org"}, "currency": "CHF",
    "total": 84.35, "express": True, "ship": {"town": "Basel", "code": "4051"},
    "lines": [{"part": "TEA-118", "count": 3, "each": 12.45}, {"part": "POT-002", "count": 1, "each": 47.0}],
    "note": "n" * 35,
}, separators=(",", ":"))  # 300 bytes


@dataclass
class Series:
    """Requests whose keys have the same first 24 characters, by which the service's log is sorted."""

    contestant: Contestant
    server: Server
    prefix: str = field(default_factory=lambda: f"{secrets.token_hex(4)}-{secrets.token_hex(2)}-4000-8000-")
    responses: int = 0
    body: str = REQUEST_BODY

    def template(self) -> str:
        headers = {
            "Host": HOST,
            "User-Agent": "bench-client/1.0",
            "Accept": "application/json",
            "Authorization": "Bearer " + "b" * 43,
            "Content-Type": "application/json",
            "Content-Length": len(self.body),
            "Idempotency-Key": self.prefix + NUMBER,
        }
        lines = [f"POST {self.contestant.path} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items())]
        return "\r\n".join([*lines, "", self.body])

    def connect(self, certificate: Path) -> socket.socket:
        connection = socket.create_connection((HOST, self.server.port), PATIENCE_SECONDS)
        if not self.contestant.tls:
            return connection
        return ssl.create_default_context(cafile=certificate).wrap_socket(connection, server_hostname=HOST)

    def send(self, connection: socket.socket, number: int) -> None:
        """Sends one request and compares the response with the service's."""
        connection.sendall(self.template().replace(NUMBER, f"{number:012}").encode())
        with http.client.HTTPResponse(connection) as response:
            response.begin()
            body = response.read().decode(errors="replace")
        if (response.status, body) != (200, RESPONSE_BODY):
            raise self.server.error(f"did not return the service's response, but {response.status} {body[:300]}")
        self.responses += 1


def new_keys_among(requests: int) -> int:
    """In a series of replays, each turn of new keys is followed by a turn that repeats them."""
    pairs, rest = divmod(requests, 2 * TURN_REQUESTS)
    return pairs * TURN_REQUESTS + min(rest, TURN_REQUESTS)


def check_arrivals(all_series: list[Series], key_log: Path) -> None:
    """Raises unless the service got each fresh request once, and no replay."""
    keys = Counter(key_log.read_text().splitlines())
    distinct = Counter(key[:-len(NUMBER)] for key in keys)
    repeated = Counter(key[:-len(NUMBER)] for key, times in keys.items() if times > 1)
    for series in all_series:
        if repeated[series.prefix] > 0:
            raise series.server.error(f"sent {repeated[series.prefix]} keys to the service more than once")
        # When wrk ends, each of its connections may have one request without a response.
        least, most = series.responses, series.responses + CONNECTIONS
        if series.contestant.replay:
            least, most = new_keys_among(least) - CONNECTIONS, new_keys_among(most)
        if not least <= distinct[series.prefix] <= most:
            raise series.server.error(f"sent {distinct[series.prefix]} requests to the service instead of {least}")
