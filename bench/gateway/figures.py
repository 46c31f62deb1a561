# SPDX-License-Identifier: Apache-2.0
"""The figures of the benchmark, with their bounds and aims."""
from dataclasses import dataclass
from enum import Enum


class Quantity(Enum):
    """What a figure measures. The value is its unit."""

    CPU_TIME = "µs"
    IDLE_MEMORY = "KiB"
    ADDED_TIME = "ms"
    RATE = "req/s"
    COMMITS = "commits"
    STORED = "bytes"
    START_TIME = "CPU-ms"
    BYTE_TIME = "ns/byte"


@dataclass(frozen=True)
class Figure:
    """The median over all rounds of `contestant`'s value, divided by `baseline`'s value in the same round."""

    name: str
    contestant: str
    baseline: str | None = None
    quantity: Quantity = Quantity.CPU_TIME
    count: float | None = None  # a fixed upper bound, only for counts such as bytes
    guarded: bool = False  # bench/run fails if the figure is worse than in the previous release
    aim: float | None = None

    def value_in(self, one_round: dict[str, float]) -> float:
        return one_round[self.contestant] / (one_round[self.baseline] if self.baseline else 1)


FIGURES = [
    Figure("gateway-pass-to-nginx", "gateway-pass", "nginx", guarded=True, aim=0.95),
    Figure("gateway-tls-to-nginx", "gateway-tls", "nginx-tls", guarded=True, aim=0.95),
    Figure("gateway-replay-to-nginx", "gateway-replay", "nginx", guarded=True, aim=0.60),
    Figure("gateway-replay-to-fiber", "gateway-replay", "fiber-replay"),
    Figure("gateway-memory-to-nginx", "gateway-memory", "nginx", guarded=True, aim=1.55),
    Figure("gateway-memory-to-fiber", "gateway-memory", "fiber-memory"),
    Figure("gateway-sqlite-to-nginx", "gateway-sqlite", "nginx", guarded=True, aim=3.5),
    Figure("gateway-redis-postgres-to-nginx", "gateway-redis-postgres", "nginx", guarded=True, aim=4.4),
    Figure("gateway-idle-connection", "gateway-pass", quantity=Quantity.IDLE_MEMORY, count=4.4, aim=8),
    Figure("gateway-sqlite-added", "gateway-sqlite", quantity=Quantity.ADDED_TIME),
    Figure("gateway-sqlite-rate", "gateway-sqlite", quantity=Quantity.RATE),
    Figure("gateway-postgres-added", "gateway-redis-postgres", quantity=Quantity.ADDED_TIME),
    Figure("gateway-postgres-rate", "gateway-redis-postgres", quantity=Quantity.RATE),
    Figure("gateway-postgres-commits", "gateway-redis-postgres", quantity=Quantity.COMMITS),
    Figure("gateway-postgres-bytes", "gateway-redis-postgres", quantity=Quantity.STORED),
    Figure("gateway-start-4-routes", "4-routes", quantity=Quantity.START_TIME),
    Figure("gateway-start-500-routes", "500-routes", quantity=Quantity.START_TIME),
    Figure("gateway-start-growth", "late-route", "early-route", Quantity.START_TIME, aim=1.5),
    Figure("gateway-json-200kb", "json-200kb", quantity=Quantity.BYTE_TIME),
    Figure("gateway-json-large-to-small", "json-1mb", "json-200kb", Quantity.BYTE_TIME, aim=1.25),
    Figure("haproxy-to-nginx", "haproxy", "nginx"),
    Figure("haproxy-tls-to-nginx", "haproxy-tls", "nginx-tls"),
    Figure("nginx-cpu", "nginx"),
    Figure("nginx-idle-connection", "nginx", quantity=Quantity.IDLE_MEMORY),
]
