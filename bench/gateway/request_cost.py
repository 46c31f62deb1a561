# SPDX-License-Identifier: Apache-2.0
"""What a new request costs in the gateway: added time, requests per second, and on PostgreSQL commits and bytes."""
import contextlib
import statistics
import subprocess
import time
from pathlib import Path

from contestants import CONTESTANTS, KEY_LOG, Setup, proxy, service
from figures import Quantity
from measure import Load
from processes import program
from traffic import Series, check_arrivals

BACKGROUND_WRITE_SECONDS = 6  # search entries are written at most about five seconds apart
USAGE_QUERY = """SELECT txid_snapshot_xmax(txid_current_snapshot()), sum(pg_total_relation_size(relid))
                 FROM pg_stat_user_tables"""


def median_millis(series: Series, setup: Setup, requests: int) -> float:
    """Sends new requests one at a time."""
    seconds = []
    with series.connect(setup.certificate) as connection:
        for _ in range(requests):
            start = time.perf_counter()
            series.send(connection, series.responses)
            seconds.append(time.perf_counter() - start)
    return 1000 * statistics.median(seconds)


def total_usage(setup: Setup) -> dict[Quantity, int]:
    url = f"postgresql://admin@{setup.servers['postgres']}/postgres"
    commits, stored = subprocess.check_output([program("psql"), "-XAtc", USAGE_QUERY, url], text=True).split("|")
    return {Quantity.COMMITS: int(commits), Quantity.STORED: int(stored)}


def usage(series: Series, setup: Setup, requests: int) -> dict[Quantity, list[float]]:
    before = total_usage(setup)
    median_millis(series, setup, requests)
    time.sleep(BACKGROUND_WRITE_SECONDS)
    return {quantity: [(total - before[quantity]) / requests] for quantity, total in total_usage(setup).items()}


def rates(series: Series, rounds: int, requests: int) -> list[float]:
    per_second = []
    with contextlib.closing(Load(series, requests)) as load:
        load.wait_for_turn_end()
        for _ in range(rounds):
            start = time.perf_counter()
            load.send_turn()
            per_second.append(requests / (time.perf_counter() - start))
        load.finish()
    return per_second


def request_cost(name: str, setup: Setup, folder: Path, rounds: int, quick: bool) -> dict[Quantity, list[float]]:
    """Returns each quantity's value in each round. Commits and bytes are counted once."""
    contestant = CONTESTANTS[name]
    timed, counted, loaded = (50, 500, 1000) if quick else (500, 5000, 10_000)
    with service(folder / "service") as upstream, proxy(name, setup, upstream, folder) as gateway:
        direct, single, concurrent = (Series(contestant, server) for server in (upstream, gateway, gateway))
        median_millis(single, setup, 1)  # the tables exist after this request
        cost = usage(single, setup, counted) if contestant.store == "postgres" else {}
        cost[Quantity.ADDED_TIME] = [median_millis(single, setup, timed) - median_millis(direct, setup, timed)
                                     for _ in range(rounds)]
        cost[Quantity.RATE] = rates(concurrent, rounds, loaded)
    check_arrivals([single, concurrent], folder / "service" / KEY_LOG)
    return cost
