# SPDX-License-Identifier: Apache-2.0
"""The same traffic with and without Nebis, while commits are slow or stall."""
import contextlib
import itertools
import random
import statistics
import time
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field

from client import Answer, Request
from stage import HOST, JAVA, ROOT, Instance, Options, class_path, expect, reserve_port, wait_for
from standby import MariadbPrimary, PostgresPrimary, Primary

KEYS_PER_SECOND = 3
PATHS = ("/transactional", "/layered", "/external")
POOL_SIZE = 10
# Twice the three connections that the manual names for an instance.
MAX_NEBIS_SESSIONS = 6


@dataclass(frozen=True)
class Event:
    seconds: float
    commit_seconds: float | None = None  # None: commits stall

    def __str__(self) -> str:
        if self.commit_seconds is None:
            return f"a stall of {self.seconds:g} s"
        return f"commits of {self.commit_seconds:g} s for {self.seconds:g} s"


EVENTS = (Event(30, 1), Event(30, 2), Event(4), Event(20))
# The stall outlasts a lease.
SHORT_EVENTS = (Event(5, 2), Event(11))


@dataclass
class Contestant:
    name: str
    instance: Instance
    ledger: str  # the database of its rows
    records: str | None  # the database of its records; None without Nebis
    other_sessions: int = POOL_SIZE  # in that database
    served: set[str] = field(default_factory=set)


@dataclass
class Figures:
    refusals: list[Answer] = field(default_factory=list)
    seconds: list[float] = field(default_factory=list)
    sessions: int = 0  # the most that Nebis had


def create_ledger(primary: Primary, database: str) -> str:
    """Returns the URL of a new database with the ledger's table."""
    url = primary.create_database(database)
    primary.rows("CREATE TABLE entries (id VARCHAR(100) NOT NULL)", database)
    return url


def launch_ledger(stack: contextlib.ExitStack, options: Options, name: str, url: str, connections: str,
                  pool_size: int) -> Instance:
    """`connections` is `plain` for the service without Nebis, and otherwise a value of `nebis.connections`."""
    port = reserve_port(stack)
    properties = {
        "spring.config.name": "ledger", "server.address": HOST, "server.port": port,
        "spring.autoconfigure.exclude": "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
        "spring.datasource.url": f"jdbc:{url}", "spring.datasource.username": "app",
        "spring.datasource.password": "app-secret", "spring.datasource.hikari.maximum-pool-size": pool_size,
    } | ({"nebis.idempotent.enabled": "false"} if connections == "plain" else {
        "nebis.idempotent.datasources.primary.create-schema": "true",
        "nebis.idempotent.failure-expression": "none", "nebis.connections": connections})
    command = [*JAVA, f"-Dnebis.library.path={options.library}", "-cp", class_path(ROOT / "examples/spring"),
               "io.nebis.example.ledger.LedgerApplication", *(f"--{key}={value}" for key, value in properties.items())]
    return stack.enter_context(Instance(name, command, port, options.logs))


def launch_gateway(stack: contextlib.ExitStack, options: Options, name: str, url: str, service: Instance) -> Instance:
    port, configuration = reserve_port(stack), options.logs / f"{name}.yaml"
    configuration.write_text(f"""nebis:
  idempotent:
    datasources:
      primary: {{url: "{url}", username: app, password: app-secret, create-schema: true}}
    gateway:
      listen: {HOST}:{port}
      admin: {HOST}:{reserve_port(stack)}
      upstream: http://{HOST}:{service.port}
      routes:
        entries: {{paths: [{', '.join(PATHS)}], caller: public}}
""")
    command = [str(options.nebis), "gateway", "--config", str(configuration)]
    return stack.enter_context(Instance(name, command, port, options.logs))


def start_ledger(stack: contextlib.ExitStack, options: Options, primary: Primary, name: str,
                 pool_size: int = POOL_SIZE) -> Contestant:
    """`name` names the database, and chooses the connections."""
    url = create_ledger(primary, name)
    instance = launch_ledger(stack, options, f"{type(primary).__name__}-{name}", url, name, pool_size)
    return Contestant(name, instance, name, None if name == "plain" else name, pool_size)


def start_gateway(stack: contextlib.ExitStack, options: Options, primary: Primary, service: Contestant) -> Contestant:
    instance = launch_gateway(stack, options, "slow-gateway", primary.create_database("records"), service.instance)
    return Contestant("gateway", instance, service.ledger, "records", other_sessions=0)


class Traffic:
    """Sends each contestant the same new keys at random times, without waiting for answers and without retries."""

    def __init__(self, primary: Primary, contestants: Sequence[Contestant], paths: Sequence[str] = PATHS) -> None:
        self.primary, self.contestants = primary, contestants
        self.paths, self.numbers = itertools.cycle(paths), itertools.count(1)
        self.chance = random.Random(1)
        for contestant in contestants:
            contestant.instance.await_ready()
            for path in paths:
                self.request(contestant, path, next(self.numbers)).until_done([contestant.instance])

    @staticmethod
    def request(contestant: Contestant, path: str, number: int) -> Request:
        key = f"{contestant.name}-{number}"
        return Request(path, {"id": key}, {"Idempotency-Key": key})

    def send(self, contestant: Contestant, request: Request, figures: Figures) -> None:
        start = time.monotonic()
        answer = request.send(contestant.instance.port)
        figures.seconds.append(time.monotonic() - start)
        if answer.status == 200:
            contestant.served.add(request.body["id"])
        else:
            figures.refusals.append(answer)

    def count_sessions(self, figures: dict[str, Figures]) -> None:
        sessions = self.primary.sessions()
        for contestant in self.contestants:
            if contestant.records:
                own = sessions.get(contestant.records, 0) - contestant.other_sessions
                figures[contestant.name].sessions = max(figures[contestant.name].sessions, own)

    def run(self, event: Event) -> dict[str, Figures]:
        figures = {contestant.name: Figures() for contestant in self.contestants}
        arrivals = sorted(self.chance.uniform(0, event.seconds) for _ in range(round(event.seconds * KEYS_PER_SECOND)))
        if event.commit_seconds is None:
            self.primary.stall_commits()
        else:
            self.primary.delay_commits(event.commit_seconds)
        start = time.monotonic()
        work: list[Future[None]] = []
        with ThreadPoolExecutor(len(arrivals) * (len(self.contestants) + 1)) as threads:
            for index, arrival in enumerate(arrivals):
                time.sleep(max(0.0, start + arrival - time.monotonic()))
                path, number = next(self.paths), next(self.numbers)
                work += [threads.submit(self.send, one, self.request(one, path, number), figures[one.name])
                         for one in self.contestants]
                if index % KEYS_PER_SECOND == 0:
                    work.append(threads.submit(self.count_sessions, figures))
            time.sleep(max(0.0, start + event.seconds - time.monotonic()))
            self.primary.heal()
        for one in work:
            one.result()
        return figures

    def audit(self, contestant: Contestant) -> str:
        rows = Counter(row[0] for row in self.primary.rows("SELECT id FROM entries", contestant.ledger))
        doubled, lost = sum(count > 1 for count in rows.values()), len(contestant.served - rows.keys())

        def count_records(status: int) -> int:
            sql = f"SELECT count(*) FROM idempotent_record WHERE status = {status}"
            return int(self.primary.rows(sql, contestant.records)[0][0]) if contestant.records else 0

        wait_for(f"the records of {contestant.name} to be finished", lambda: count_records(0) == 0)
        held = count_records(4)
        line = f"{contestant.name:12} doubled={doubled} lost={lost} held={held}"
        expect(doubled == lost == held == 0, line)
        return line


def compare(primary: Primary, contestants: Sequence[Contestant], events: Sequence[Event]) -> None:
    """The first contestant is the service without Nebis."""
    traffic = Traffic(primary, contestants)
    for event in events:
        print(f"  {event}", flush=True)
        figures = traffic.run(event)
        for name, own in figures.items():
            print(f"    {name:12} requests={len(own.seconds)} refused={len(own.refusals)} "
                  f"nebis_sessions={own.sessions} median_seconds={statistics.median(own.seconds):.1f}", flush=True)
        for name, own in figures.items():
            expect(len(own.refusals) <= len(figures[contestants[0].name].refusals),
                   f"{name} refused requests that the plain service served: {own.refusals[:3]}")
            expect(own.sessions <= MAX_NEBIS_SESSIONS, f"{name} had {own.sessions} sessions")
    for contestant in contestants:
        print(f"  {traffic.audit(contestant)}", flush=True)
    for contestant in contestants[1:]:
        expect(contestant.instance.has_logged("a commit waits for the s"), f"{contestant.name} has logged no cause")


def play(options: Options) -> None:
    for title, primary_type in ("PostgreSQL", PostgresPrimary), ("MariaDB", MariadbPrimary):
        print(f"A Spring service on {title}, whose standby is slow or away.", flush=True)
        names = ["plain", "native", "application"]
        if options.short and primary_type is MariadbPrimary:
            names.remove("native")  # the C++ tests cover that driver
        with contextlib.ExitStack() as stack:
            primary = primary_type(stack, options)
            compare(primary, [start_ledger(stack, options, primary, name) for name in names],
                    SHORT_EVENTS if options.short else EVENTS)


def play_gateway(options: Options) -> None:
    print("The gateway and its service on one PostgreSQL, whose standby is slow or away.", flush=True)
    with contextlib.ExitStack() as stack:
        primary = PostgresPrimary(stack, options)
        service = start_ledger(stack, options, primary, "plain", 2 * POOL_SIZE)  # it gets the traffic of both
        service.instance.await_ready()
        compare(primary, [service, start_gateway(stack, options, primary, service)],
                SHORT_EVENTS if options.short else EVENTS)
