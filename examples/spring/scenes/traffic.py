# SPDX-License-Identifier: Apache-2.0
"""Customers who keep ordering while a scene kills processes, and the audit afterwards."""
import itertools
import re
import threading
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from stage import Instance, expect, wait_for

# Recovery settles an UNKNOWN record (status 4) once it can, so a trigger keeps a list of them for the audit.
LIST_UNKNOWN_ATTEMPTS = """
CREATE TABLE unknown_attempts (version BIGINT, trace_id VARBINARY(255));
DELIMITER //
CREATE TRIGGER list_unknown AFTER UPDATE ON idempotent_record FOR EACH ROW
IF NEW.status = 4 THEN INSERT INTO unknown_attempts VALUES (NEW.version, NEW.trace_id); END IF//
"""


class Customers:
    """Calls `shop` with a new number again and again, on several threads, until the `with` block ends."""

    def __init__(self, shop: Callable[[int], None], threads: int = 8) -> None:
        self.shop, self.served = shop, 0
        self.pause_seconds = 1.0
        self.numbers = itertools.count(1)
        self.stopping = threading.Event()
        self.failure: Exception | None = None
        self.lock = threading.Lock()
        self.threads = [threading.Thread(target=self.run, daemon=True) for _ in range(threads)]

    def __enter__(self) -> Customers:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self.stopping.set()
        if failure is None:
            for thread in self.threads:
                thread.join()
            self.check()

    def run(self) -> None:
        try:
            while not self.stopping.wait(self.pause_seconds):
                self.shop(next(self.numbers))
                with self.lock:
                    self.served += 1
        except Exception as failure:
            self.failure = failure

    def check(self) -> None:
        if self.failure:
            raise self.failure

    def await_more(self, count: int) -> None:
        """Lets the customers run at full speed, so that a kill right afterwards hits requests in progress."""
        goal = self.served + count
        self.pause_seconds = 0.0
        wait_for(f"{count} more customers to be served", lambda: self.failure or self.served >= goal)
        self.pause_seconds = 1.0  # leaves CPU time for a process that is starting
        self.check()

    def kill_and_restart(self, instance: Instance) -> None:
        self.await_more(40)
        instance.kill()
        instance.start()
        instance.await_ready()


def unknown_figures(attempts: Iterable[Sequence[str]], instances: Iterable[Instance]) -> str:
    """Counts the records of these UNKNOWN attempts, each (fencing token, trace id), and those that no handler started.

    A handler's first act is to log its attempt. The line is flushed at once, so it survives a kill.
    """
    started = {start for instance in instances
               for start in re.findall(r"start-ledger +: started (\d+) (.+)", instance.log.read_text(errors="replace"))}
    expect(bool(started), "no handler has logged its start; is the logger start-ledger at debug level?")
    unknown = {(token, trace_id) for token, trace_id in attempts}
    records = {trace_id for _, trace_id in unknown}
    never_started = {trace_id for _, trace_id in unknown - started}
    return f"unknown={len(records)} never_started={len(never_started)}"


@dataclass(frozen=True)
class Audit:
    doubled: int = 0  # effects beyond the first of a request
    lost: int = 0  # confirmed effects that are not in the database

    @staticmethod
    def of(confirmed: Iterable[tuple[str, str]], stored: Iterable[tuple[str, str]]) -> Audit:
        """Compares what customers were told with the database. Each item is (request, id of its effect)."""
        rows = list(stored)
        effects = Counter(request for request, _ in rows)
        return Audit(sum(count - 1 for count in effects.values()), len(set(confirmed) - set(rows)))

    def __add__(self, other: Audit) -> Audit:
        return Audit(self.doubled + other.doubled, self.lost + other.lost)

    def report(self, counts: str, unknown: str) -> None:
        print(f"{counts} doubled={self.doubled} lost={self.lost} {unknown}", flush=True)
        expect(self == Audit(), "the audit found doubled or lost effects")
