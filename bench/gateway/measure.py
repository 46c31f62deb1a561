# SPDX-License-Identifier: Apache-2.0
"""One round of each measurement: CPU time for each request, and memory for each idle connection."""
import contextlib
import json
import random
import signal
import struct
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from contestants import CONTESTANTS, KEY_LOG, Setup, proxy, service
from processes import HOST, PATIENCE_SECONDS, BenchError, die_with_parent, program
from traffic import CONNECTIONS, HOT_KEYS, Series, check_arrivals

TURN_SECONDS = 0.1
WARM_UP_REQUESTS = 2000
IDLE_CONNECTIONS = 2000
LOAD_SCRIPT = Path(__file__).resolve().parent / "load.lua"


class Load:
    """One wrk process, which is stopped between its turns."""

    def __init__(self, series: Series) -> None:
        self.series = series
        self.cpu_seconds = 0.0  # of the proxy, during the turns
        contestant, server = series.contestant, series.server
        request = server.log.with_name("request.txt")
        request.write_bytes(series.template().encode())
        self.counter = server.log.with_name("requests-sent")
        self.counter.write_bytes(struct.pack("d", 0))
        url = f"{'https' if contestant.tls else 'http'}://{HOST}:{server.port}"
        keys = HOT_KEYS if contestant.replay else 10**12
        command = [program("wrk"), "--threads", "1", "--connections", str(CONNECTIONS), "--duration", "1h",
                   "--timeout", "2m", "--script", str(LOAD_SCRIPT), url, "--", str(request), str(keys),
                   str(self.counter)]
        self.wrk = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent)

    def requests(self) -> int:
        return int(struct.unpack("d", self.counter.read_bytes())[0])

    def take_turn(self) -> None:
        """Runs wrk for one turn, and then waits until the proxy is idle."""
        server = self.series.server
        before = server.cpu_seconds()
        self.wrk.send_signal(signal.SIGCONT)
        time.sleep(TURN_SECONDS)
        self.wrk.send_signal(signal.SIGSTOP)
        now = server.cpu_seconds()
        for _ in range(50):
            time.sleep(0.01)
            previous, now = now, server.cpu_seconds()
            if now - previous < 0.0001:
                break
        self.cpu_seconds += now - before

    def take_turns_until(self, requests: int) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while self.requests() < requests:
            if self.wrk.poll() is not None or time.monotonic() > deadline:
                raise self.series.server.error(f"got only {self.requests()} requests from wrk")
            self.take_turn()

    def finish(self) -> None:
        """Ends wrk, and raises if a request failed."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        self.wrk.send_signal(signal.SIGCONT)
        while self.wrk.poll() is None:  # it ends only when its main thread is the one that gets the signal
            if time.monotonic() > deadline:
                raise BenchError("wrk did not end after SIGINT")
            self.wrk.send_signal(signal.SIGINT)
            time.sleep(0.005)
        output = self.wrk.communicate()[0]
        if self.wrk.returncode != 0:
            raise self.series.server.error(f"could not be measured: wrk ended with code {self.wrk.returncode}")
        counts = json.loads(output.splitlines()[-1])
        if counts["error_statuses"] or counts["socket_errors"]:
            raise self.series.server.error(f"failed requests: {counts}")
        self.series.responses += counts["responses"]

    def close(self) -> None:
        self.wrk.kill()
        self.wrk.wait()


def send_first_requests(series: Series, certificate: Path) -> None:
    """Checks the responses byte for byte, which wrk does not. For replays it stores every key, one at a time."""
    with series.connect(certificate) as connection:
        for number in range(HOT_KEYS if series.contestant.replay else 1):
            series.send(connection, number)
        if series.contestant.replay:
            series.send(connection, 0)


def cpu_round(names: list[str], setup: Setup, folder: Path, turns: int,
              progress: Callable[[], None]) -> dict[str, float]:
    """Starts the contestants, and returns each one's CPU time for a request in microseconds."""
    loads: dict[str, Load] = {}
    with contextlib.ExitStack() as stack:
        upstream = stack.enter_context(service(folder / "service"))
        for name in names:
            series = Series(CONTESTANTS[name], stack.enter_context(proxy(name, setup, upstream, folder)))
            send_first_requests(series, setup.certificate)
            load = loads[name] = stack.enter_context(contextlib.closing(Load(series)))
            load.take_turn()
            load.take_turns_until(WARM_UP_REQUESTS)
            load.cpu_seconds = 0
        warm_up = {name: load.requests() for name, load in loads.items()}
        for _ in range(turns):
            for name in random.sample(names, len(names)):
                loads[name].take_turn()
            progress()
        micros = {}
        for name, load in loads.items():
            load.take_turns_until(warm_up[name] + CONNECTIONS)
            micros[name] = load.cpu_seconds / (load.requests() - warm_up[name]) * 1e6
            load.finish()
    check_arrivals([load.series for load in loads.values()], folder / "service" / KEY_LOG)
    return micros


def idle_connection_kib(name: str, setup: Setup, folder: Path) -> float:
    """Returns the growth of resident memory for each connection that has had one response and stays open."""
    with contextlib.ExitStack() as stack:
        upstream = stack.enter_context(service(folder / "service"))
        server = stack.enter_context(proxy(name, setup, upstream, folder))
        series = Series(CONTESTANTS[name], server)

        def open_connections(count: int) -> int:
            for _ in range(count):
                series.send(stack.enter_context(series.connect(setup.certificate)), series.responses)
            return server.resident_bytes()

        before = open_connections(20)
        after = open_connections(IDLE_CONNECTIONS)
    check_arrivals([series], folder / "service" / KEY_LOG)
    return (after - before) / IDLE_CONNECTIONS / 1024
