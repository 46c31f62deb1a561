# SPDX-License-Identifier: Apache-2.0
"""Starts, observes and ends the processes of the benchmark."""
import contextlib
import ctypes
import os
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

HOST = "127.0.0.1"
PATIENCE_SECONDS = 60
PR_SET_PDEATHSIG = 1
LIBC = ctypes.CDLL(None)


class BenchError(Exception):
    """A measurement cannot be taken, or a contestant handled a request wrongly."""


def program(name: str) -> str:
    found = shutil.which(name) or shutil.which(name, path="/usr/sbin")
    if found is None:
        raise BenchError(f"{name} is not installed; run tools/deps bench")
    return found


def die_with_parent() -> None:
    """For `preexec_fn`. Without it, a killed benchmark would leave servers and stopped wrk processes behind."""
    LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def free_port() -> int:
    with socket.create_server((HOST, 0)) as listener:
        return listener.getsockname()[1]


@dataclass
class Server:
    process: subprocess.Popen[bytes]
    port: int
    log: Path

    def cpu_seconds(self) -> float:
        """User and system time of all threads, from the process's CPU clock, which counts nanoseconds."""
        clock = ctypes.c_int()
        if self.process.poll() is not None or LIBC.clock_getcpuclockid(self.process.pid, ctypes.byref(clock)) != 0:
            raise self.error("has ended")
        return time.clock_gettime(clock.value)

    def resident_bytes(self) -> int:
        return int(Path(f"/proc/{self.process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE")

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((HOST, self.port)) == 0

    def error(self, what: str) -> BenchError:
        end = self.log.read_text(errors="replace")[-1500:].strip()
        return BenchError(f"{self.log.parent.name} {what}" + (f"; its log ends with:\n{end}" if end else ""))


@contextlib.contextmanager
def serving(command: list[str], port: int, folder: Path) -> Iterator[Server]:
    """Runs `command` in `folder`, waits until it listens on `port`, and ends it with SIGTERM."""
    log = folder / "output.log"
    # The user's NEBIS__ variables must not change what is measured. Go gets one thread, as the other proxies do.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("NEBIS__")}
    with log.open("wb") as output:
        process = subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                   env=environment | {"GOMAXPROCS": "1"}, preexec_fn=die_with_parent)
    try:
        server = Server(process, port, log)
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not server.listens():
            if process.poll() is not None or time.monotonic() > deadline:
                raise server.error("did not start")
            time.sleep(0.01)
        yield server
    finally:
        process.terminate()
        try:
            process.wait(PATIENCE_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


@contextlib.contextmanager
def redis_and_postgres(root: Path) -> Iterator[dict[str, str]]:
    """Yields the addresses of both servers by name. They end when the standard input of tools/servers closes."""
    # Lenient servers: the peers send no password.
    command = [str(root / "tools/servers"), "up", "redis", "postgres"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as tool:
        addresses: dict[str, str] = {}
        for line in tool.stdout or []:
            if line.strip() == "ready":
                break
            name, address, _ = line.split()
            addresses[name] = address
        else:
            raise BenchError("tools/servers could not start Redis and PostgreSQL; its output above says why")
        yield addresses
