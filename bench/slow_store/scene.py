# SPDX-License-Identifier: Apache-2.0
"""One scene: a store in trouble, the services on it, and their load."""
import asyncio
import contextlib
import csv
import json
import random
import re
import time
from collections import Counter
from dataclasses import dataclass, field
from enum import Enum

from client import Request
from slow import PATHS, create_ledger, launch_gateway, launch_ledger
from stage import HOST, PATIENCE_SECONDS, Instance, Options
from stores import EvenDelay, Mysql, PgBouncer, Postgres

CYCLE_SECONDS = 30
STALL_SECONDS = 20
COMMIT_SECONDS = 2
KEYS_PER_REPEAT = 10
WARM_UP_KEYS = 400  # until a JVM has compiled their code, requests take much more of the processor
SETTLE_SECONDS = 60
MAX_RETRIES = 100
PROCESSING, UNKNOWN = 0, 4

Trouble = Enum("Trouble", ["SLOW", "STALL", "PAUSE"])


@dataclass(frozen=True)
class Plan:
    store: type[EvenDelay]
    trouble: Trouble
    keys_per_second: int = 3
    pool_size: int = 10  # of a Spring instance with Nebis
    pooler_size: int = 20  # PgBouncer's connections for each database

    @property
    def name(self) -> str:
        return f"{self.store.__name__}-{self.trouble.name}".lower()


# With slow commits, the plain service needs 32 connections on average, because it also serves the gateways.
PLANS = (
    *(Plan(store, Trouble.SLOW, keys_per_second=8, pool_size=20, pooler_size=60)
      for store in (Postgres, Mysql, PgBouncer)),
    Plan(Postgres, Trouble.STALL),
    Plan(Mysql, Trouble.STALL),
    Plan(PgBouncer, Trouble.STALL, pooler_size=4),
    Plan(PgBouncer, Trouble.PAUSE),
)


@dataclass(frozen=True)
class Outcome:
    number: int
    instance: str
    sent_at: float  # in seconds since the scene began
    seconds: float
    status: int
    problem: str


@dataclass
class Fleet:
    """Instances that share their records, and get the keys in turn."""

    name: str
    instances: list[Instance]
    ledger: str  # the database of its rows
    records: str | None  # the database of its records; None without Nebis
    outcomes: list[Outcome] = field(default_factory=list)

    def key(self, number: int) -> str:
        return f"{self.name}-{number}"

    def request(self, number: int) -> Request:
        return Request(PATHS[number % len(PATHS)], {"id": self.key(number)}, {"Idempotency-Key": self.key(number)})

    def instance(self, number: int) -> Instance:
        return self.instances[number % len(self.instances)]

    def refusals(self) -> list[Outcome]:
        return [outcome for outcome in self.outcomes if outcome.status != 200]


async def post(instance: Instance, request: Request) -> tuple[int, str]:
    """Returns the status, or 0 without an answer, and the problem. A thread for each request would start too late."""
    body = json.dumps(request.body)
    headers = request.headers | {"Host": HOST, "Content-Type": "application/json", "Content-Length": str(len(body)),
                                 "Connection": "close"}
    head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    try:
        async with asyncio.timeout(PATIENCE_SECONDS):
            reader, writer = await asyncio.open_connection(HOST, instance.port)
            with contextlib.closing(writer):
                writer.write(f"POST {request.path} HTTP/1.1\r\n{head}\r\n{body}".encode())
                answer = (await reader.read()).decode(errors="replace")
    except OSError:
        return 0, ""
    problem = re.search(r'"type": ?"[^"]*:([^":]*)"', answer)
    return int(answer[9:12] or 0), problem[1] if problem else ""


class Scene:
    """Create it on the main thread. Its processes end with `stack`."""

    def __init__(self, stack: contextlib.ExitStack, options: Options, plan: Plan) -> None:
        self.plan, self.logs = plan, options.logs
        self.store = plan.store(stack, options)
        if isinstance(self.store, PgBouncer):
            self.store.console(f"SET default_pool_size = {plan.pooler_size}; SET max_client_conn = 1000")
        plain = launch_ledger(stack, options, f"{plan.name}-plain", create_ledger(self.store, "plain"), "plain",
                              3 * plan.pool_size)
        plain.await_ready()
        url = create_ledger(self.store, "spring")
        springs = [launch_ledger(stack, options, f"{plan.name}-spring-{number}-{kind}", url, kind, plan.pool_size)
                   for number, kind in enumerate(("native", "application"), 1)]
        url = self.store.create_database("records")
        gateways = [launch_gateway(stack, options, f"{plan.name}-gateway-{number}", url, plain) for number in (1, 2)]
        self.fleets = [Fleet("plain", [plain], "plain", None), Fleet("spring", springs, "spring", "spring"),
                       Fleet("gateway", gateways, "plain", "records")]
        for fleet in self.fleets:
            for instance in fleet.instances:
                instance.await_ready()
            for number in range(-WARM_UP_KEYS, 0):
                fleet.request(number).until_done([fleet.instance(number)])
        self.began = 0.0
        self.most_late = 0.0  # seconds by which this program has missed its schedule
        self.damage: dict[str, dict[str, int]] = {}

    async def play(self, cycles: int) -> None:
        """Every cycle has the same arrivals, so only the services can make one differ from another."""
        chance = random.Random(self.plan.name)
        arrivals = sorted(chance.uniform(0, CYCLE_SECONDS) for _ in range(self.plan.keys_per_second * CYCLE_SECONDS))
        self.began = time.monotonic()
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self.disturb(cycles))
            for number in range(cycles * len(arrivals)):
                cycle, index = divmod(number, len(arrivals))
                await self.sleep_until(cycle * CYCLE_SECONDS + arrivals[index])
                for fleet in self.fleets:
                    tasks.create_task(self.send(fleet, number))
        self.store.heal()  # only now, so that the last requests are as slow as the others
        self.save_outcomes()

    async def sleep_until(self, second: float) -> None:
        await asyncio.sleep(self.began + second - time.monotonic())
        self.most_late = max(self.most_late, time.monotonic() - self.began - second)

    async def disturb(self, cycles: int) -> None:
        if self.plan.trouble is Trouble.SLOW:
            self.store.delay_commits(COMMIT_SECONDS)
            return
        for start in range(0, cycles * CYCLE_SECONDS, CYCLE_SECONDS):
            await self.sleep_until(start)
            await asyncio.to_thread(self.set_stalled, True)
            await self.sleep_until(start + STALL_SECONDS)
            await asyncio.to_thread(self.set_stalled, False)

    def set_stalled(self, stalled: bool) -> None:
        if self.plan.trouble is Trouble.PAUSE and isinstance(self.store, PgBouncer):
            self.store.console("PAUSE" if stalled else "RESUME")
        elif stalled:
            self.store.stall_commits()
        else:
            self.store.heal()

    async def send(self, fleet: Fleet, number: int) -> None:
        instance, start = fleet.instance(number), time.monotonic()
        status, problem = await post(instance, fleet.request(number))
        fleet.outcomes.append(Outcome(number, instance.name, start - self.began, time.monotonic() - start, status,
                                      problem))
        # Two keys in a row, so that both instances get repeats.
        if fleet.records and number // 2 % KEYS_PER_REPEAT == 0:
            await post(fleet.instance(number + 1), fleet.request(number))

    def save_outcomes(self) -> None:
        with (self.logs / f"{self.plan.name}.csv").open("w", newline="") as file:
            table = csv.writer(file)
            table.writerow(["instance", "number", "sent_at", "seconds", "status", "problem"])
            table.writerows([one.instance, one.number, f"{one.sent_at:.3f}", f"{one.seconds:.3f}", one.status,
                             one.problem] for fleet in self.fleets for one in fleet.outcomes)

    def audit(self) -> None:
        deadline = time.monotonic() + SETTLE_SECONDS
        self.damage = {fleet.name: self.count_damage(fleet, fleet.records, deadline)
                       for fleet in self.fleets if fleet.records}

    def count_damage(self, fleet: Fleet, records: str, deadline: float) -> dict[str, int]:
        def count_records(status: int) -> int:
            return int(self.store.rows(f"SELECT count(*) FROM idempotent_record WHERE status = {status}",
                                       records)[0][0])

        while (in_progress := count_records(PROCESSING)) and time.monotonic() < deadline:
            time.sleep(1)
        held = in_progress + count_records(UNKNOWN)
        retried = [one.number for one in fleet.refusals()[-MAX_RETRIES:]]
        refused_again = {number for number in retried
                         if fleet.request(number).send(fleet.instance(number + 1).port).status != 200}
        served = {one.number for one in fleet.outcomes if one.status == 200} | set(retried) - refused_again
        rows = Counter(row[0] for row in self.store.rows(f"SELECT id FROM entries WHERE id LIKE '{fleet.name}-%'",
                                                         fleet.ledger))
        return {"doubled": sum(count > 1 for count in rows.values()),
                "lost": len(set(map(fleet.key, served)) - rows.keys()), "held": max(held, len(refused_again))}
