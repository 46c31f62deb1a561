# SPDX-License-Identifier: Apache-2.0
"""One round of each measurement: CPU time for each request, and memory for each idle connection."""
import contextlib
import dataclasses
import json
import os
import random
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from contestants import CONTESTANTS, KEY_LOG, Setup, proxy, service
from processes import HOST, PATIENCE_SECONDS, BenchError, die_with_parent, program
from traffic import CONNECTIONS, TURN_REQUESTS, Series, check_arrivals

WARM_UP_TURNS = 2
IDLE_CONNECTIONS = 2000
LOAD_SCRIPT = Path(__file__).resolve().parent / "load.lua"


class Load:
    """One wrk process, which begins its first turn at once and is stopped between turns."""

    def __init__(self, series: Series, turn_requests: int = TURN_REQUESTS) -> None:
        self.series = series
        contestant, server = series.contestant, series.server
        request = server.log.with_name("request.txt")
        request.write_bytes(series.template().encode())
        url = f"{'https' if contestant.tls else 'http'}://{HOST}:{server.port}"
        command = [program("wrk"), "--threads", "1", "--connections", str(CONNECTIONS), "--duration", "1h",
                   "--timeout", "2m", "--script", str(LOAD_SCRIPT), url, "--", str(request), str(turn_requests),
                   "2" if contestant.replay else "1"]
        self.wrk = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent)

    def wait_for_turn_end(self) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while self.wrk.poll() is None and time.monotonic() < deadline:
            if os.waitid(os.P_PID, self.wrk.pid, os.WSTOPPED | os.WNOHANG):
                return
            time.sleep(0.005)
        raise self.series.server.error("did not get all requests of a turn from wrk")

    def send_turn(self) -> None:
        self.wrk.send_signal(signal.SIGCONT)
        self.wait_for_turn_end()

    def cpu_seconds_when_idle(self) -> float:
        now = self.series.server.cpu_seconds()
        for _ in range(50):
            time.sleep(0.01)
            previous, now = now, self.series.server.cpu_seconds()
            if now - previous < 0.0001:
                break
        return now

    def measure_turn(self) -> float:
        """Returns the proxy's CPU seconds. After a turn of replays, it sends the keys that the next one repeats."""
        before = self.cpu_seconds_when_idle()
        self.send_turn()
        seconds = self.cpu_seconds_when_idle() - before
        if self.series.contestant.replay:
            self.send_turn()
            self.cpu_seconds_when_idle()
        return seconds

    def finish(self) -> None:
        """Ends wrk, and raises if a request failed."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while self.wrk.poll() is None:  # it ends only when its main thread is the one that gets the signal
            if time.monotonic() > deadline:
                raise BenchError("wrk did not end after SIGINT")
            self.wrk.send_signal(signal.SIGCONT)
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


def send_first_request(series: Series, certificate: Path) -> None:
    """Checks a response and its replay byte for byte, which wrk does not."""
    with series.connect(certificate) as connection:
        series.send(connection, 0)
        if series.contestant.replay:
            dataclasses.replace(series).send(connection, 0)  # a copy, because this replay belongs to no turn


def cpu_round(names: list[str], setup: Setup, folder: Path, turns: int,
              progress: Callable[[], None]) -> dict[str, float]:
    """Starts the contestants, and returns each one's CPU time for a request in microseconds."""
    loads: dict[str, Load] = {}
    with contextlib.ExitStack() as stack:
        upstream = stack.enter_context(service(folder / "service"))
        for name in names:
            series = Series(CONTESTANTS[name], stack.enter_context(proxy(name, setup, upstream, folder)))
            send_first_request(series, setup.certificate)
            load = loads[name] = stack.enter_context(contextlib.closing(Load(series)))
            load.wait_for_turn_end()
            for _ in range(WARM_UP_TURNS):
                load.measure_turn()
        seconds = dict.fromkeys(names, 0.0)
        for _ in range(turns):
            for name in random.sample(names, len(names)):
                seconds[name] += loads[name].measure_turn()
            progress()
        for load in loads.values():
            load.finish()
    check_arrivals([load.series for load in loads.values()], folder / "service" / KEY_LOG)
    return {name: total / (turns * TURN_REQUESTS) * 1e6 for name, total in seconds.items()}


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
