# SPDX-License-Identifier: Apache-2.0
"""Reserves loopback ports for the servers of tests. tests/support/redis_server.cpp follows the same rules in C++."""
import contextlib
import random
import socket

# These ports and their companions are below the kernel's range for port 0 and for outgoing connections.
PORTS = range(10240, 22768)
COMPANION = 10000  # Redis Cluster and other servers also listen this far above their port

_reservations = contextlib.ExitStack()


def _reserve(port: int, stack: contextlib.ExitStack) -> None:
    """Raises OSError if the port is in use, or if any process has reserved it by an abstract socket."""
    stack.enter_context(socket.socket(socket.AF_UNIX)).bind(f"\0nebis-servers-{port}")
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", port))


def free_port(with_companion: bool = False) -> int:
    """Returns a port that no other test gets until this process ends, also while nothing listens on it."""
    for _ in range(500):
        port = random.SystemRandom().choice(PORTS)
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            _reserve(port, stack)
            if with_companion:
                _reserve(port + COMPANION, stack)
            _reservations.push(stack.pop_all())
            return port
    raise OSError(f"no free port between {PORTS.start} and {PORTS.stop}")
