# SPDX-License-Identifier: Apache-2.0
"""The figures of the benchmark, with their bounds and aims."""
from dataclasses import dataclass


@dataclass(frozen=True)
class Figure:
    """The median over all rounds of `contestant`'s value, divided by `baseline`'s value in the same round."""

    name: str
    contestant: str
    baseline: str | None = None
    bound: float | None = None
    aim: float | None = None
    memory: bool = False  # the value is KiB for each idle connection instead of CPU time for each request


FIGURES = [
    Figure("gateway-pass-to-nginx", "gateway-pass", "nginx", bound=1.02, aim=0.95),
    Figure("gateway-tls-to-nginx", "gateway-tls", "nginx-tls", bound=1.0, aim=0.95),
    Figure("gateway-replay-to-nginx", "gateway-replay", "nginx", bound=0.88, aim=0.60),
    Figure("gateway-replay-to-fiber", "gateway-replay", "fiber-replay", bound=1.28, aim=0.80),
    Figure("gateway-memory-to-nginx", "gateway-memory", "nginx", bound=2.2, aim=1.55),
    Figure("gateway-memory-to-fiber", "gateway-memory", "fiber-memory", bound=1.18, aim=0.85),
    Figure("gateway-sqlite-to-nginx", "gateway-sqlite", "nginx", bound=4.2, aim=3.5),
    Figure("gateway-redis-postgres-to-nginx", "gateway-redis-postgres", "nginx", bound=5.4, aim=4.4),
    Figure("gateway-idle-connection", "gateway-pass", bound=4.4, aim=8, memory=True),
    Figure("haproxy-to-nginx", "haproxy", "nginx"),
    Figure("haproxy-tls-to-nginx", "haproxy-tls", "nginx-tls"),
    Figure("nginx-cpu", "nginx"),
    Figure("nginx-idle-connection", "nginx", memory=True),
]
