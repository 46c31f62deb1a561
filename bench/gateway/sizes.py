# SPDX-License-Identifier: Apache-2.0
"""One round of each measurement of growth: the start with many routes, and a request with a large JSON body."""
import dataclasses
import json
import random
from pathlib import Path

from contestants import CONTESTANTS, KEY_LOG, Setup, proxy, service
from traffic import Series, check_arrivals

GATEWAY = "gateway-memory"
ROUTES = (4, 100, 500)
BODY_BYTES = {"json-200kb": 200_000, "json-1mb": 1_000_000}  # below and above 256 KiB
TURN_BYTES = 2_000_000


def start_round(setup: Setup, folder: Path, _turns: int) -> dict[str, float]:
    """Returns the CPU milliseconds until the first response, and those for one more route in each table."""
    millis = {}
    for count in ROUTES:
        routes = [f"gateway.routes.shop{number}.{setting}" for number in range(1, count)
                  for setting in (f"paths=/shop{number}/orders", "caller=credential-bound")]
        own = dataclasses.replace(setup, settings=routes + setup.settings)
        with service(folder / str(count)) as upstream, proxy(GATEWAY, own, upstream, folder / str(count)) as gateway:
            series = Series(CONTESTANTS[GATEWAY], gateway)
            with series.connect(setup.certificate) as connection:
                series.send(connection, 0)
            millis[count] = 1000 * gateway.cpu_seconds()
    few, some, many = ROUTES
    return {f"{count}-routes": value for count, value in millis.items()} | {
        "early-route": (millis[some] - millis[few]) / (some - few),
        "late-route": (millis[many] - millis[some]) / (many - some),
    }


def readings(size: int) -> str:
    """Returns about `size` bytes of JSON with four levels, whose members are not sorted."""
    numbers = random.Random(size)
    stations = []
    while size > 0:
        stations.append(json.dumps({
            "station": f"Süd-{numbers.getrandbits(32):x}", "online": numbers.random() < 0.9, "fault": None,
            "samples": [{"value": round(numbers.uniform(-40, 40), 3), "at": numbers.getrandbits(31)} for _ in range(3)],
        }))
        size -= len(stations[-1]) + 1
    return f'{{"stations":[{",".join(stations)}]}}'


def json_round(setup: Setup, folder: Path, turns: int) -> dict[str, float]:
    """Returns the CPU nanoseconds for a byte of a fresh request of each size. The first turn warms up."""
    nanos = dict.fromkeys(BODY_BYTES, 0.0)
    with service(folder) as upstream, proxy(GATEWAY, setup, upstream, folder) as gateway:
        all_series = {name: Series(CONTESTANTS[GATEWAY], gateway, body=readings(size))
                      for name, size in BODY_BYTES.items()}
        for turn in range(turns + 1):
            for name, series in all_series.items():
                with series.connect(setup.certificate) as connection:
                    before = gateway.cpu_seconds()
                    for _ in range(TURN_BYTES // BODY_BYTES[name]):
                        series.send(connection, series.responses)
                    if turn > 0:
                        nanos[name] += (gateway.cpu_seconds() - before) * 1e9 / (turns * TURN_BYTES)
    check_arrivals(list(all_series.values()), folder / KEY_LOG)
    return nanos
