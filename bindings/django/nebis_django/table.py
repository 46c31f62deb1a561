# SPDX-License-Identifier: Apache-2.0
"""The statements on the receipt table."""
import base64
import contextlib
import json
import secrets
import time
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

from django.db import DatabaseError, OperationalError, transaction

from .catalog import Catalog

OPEN, TOMBSTONE = 0, -1
HORIZON_STEP_SECONDS = 3600
MAX_CLEAN_UP_SECONDS = 2
BATCH_ROWS = 500
MYSQL_LOCK_TIMEOUT, MYSQL_DEADLOCK = 1205, 1213
TYPES = {"postgresql": ('COLLATE "C"', "text", "bytea", ""),
         "mysql": ("CHARACTER SET ascii COLLATE ascii_bin", "mediumtext", "mediumblob", "ENGINE=InnoDB"),
         "sqlite": ("", "text", "blob", "")}

Headers = list[tuple[str, str]]


def create_statement(vendor: str) -> str:
    collation, text, blob, engine = TYPES[vendor]
    return (f"CREATE TABLE IF NOT EXISTS nebis_receipt (id varchar(60) {collation} PRIMARY KEY, status integer NOT "
            f"NULL, headers {text}, body {blob}, identity char(16), horizon bigint, previous_horizon bigint) {engine}")


def sql_state(error: DatabaseError) -> str | None:
    return getattr(error.__cause__, "sqlstate", None) or getattr(error.__cause__, "pgcode", None)


def is_contention(error: OperationalError) -> bool:
    return (sql_state(error) in ("55P03", "40001")
            or error.args[0] in (MYSQL_LOCK_TIMEOUT, MYSQL_DEADLOCK, "database is locked"))


class Table:
    """In the watching form, an open row's `headers` names its `owner`: the run that has inserted it."""

    def __init__(self, connection: Any, catalog: Catalog | None = None) -> None:
        self.connection = connection
        self.catalog = catalog or Catalog(connection.vendor)
        self.name = self.catalog.table.replace("%", "%%")

    def describe(self) -> dict[str, object]:
        try:
            state = self._identity_and_horizon()
        except DatabaseError:
            self._change(create_statement(self.connection.vendor))
            state = ()
        if not state:
            self._insert("(id, status, identity, horizon) VALUES ('table', 0, %s, 0)", secrets.token_hex(8))
        identity, horizon = state or self._identity_and_horizon()
        return {"table": identity, "time": max(int(time.time()), horizon), "reports_writes": True}

    def open(self, attempt: str, owner: str | None = None, *, in_applications_transaction: bool = False) -> bool:
        """At SERIALIZABLE, reading the table would make the application's transactions conflict.

        The catalog's copy serves there, because no tombstone is deleted within an hour of the time at which its id
        was still accepted."""
        seconds, identity, _ = attempt.split("-")
        catalog = self.catalog
        was_accepted = (catalog.identity == identity and catalog.horizon <= int(seconds)
                        and time.monotonic() - catalog.read_at < HORIZON_STEP_SECONDS / 2)
        if not (in_applications_transaction and was_accepted):
            return self._insert_if_accepted(attempt, OPEN, owner, None)
        return self._insert(f"(id, status, headers) SELECT %s, {OPEN}, %s WHERE current_setting("
                            f"'transaction_isolation') = 'serializable' OR EXISTS (SELECT 1 FROM {self._accepted()})",
                            attempt, owner, identity, int(seconds))

    def is_open_for(self, attempt: str, owner: str) -> bool:
        return bool(self._rows(f"SELECT 1 FROM {self.name} WHERE id = %s AND status = {OPEN} AND headers = %s",
                               attempt, owner))

    def sign(self, attempt: str, status: int, headers: Headers, body: bytes | None, owner: str = "") -> bool:
        return self._change(f"UPDATE {self.name} SET status = %s, headers = %s, body = %s "
                            f"WHERE id = %s AND status = {OPEN} AND coalesce(headers, '') = %s",
                            status, json.dumps(headers), body, attempt, owner) == 1

    def insert_signed(self, attempt: str, status: int, headers: Headers, body: bytes | None) -> bool:
        return self._insert_if_accepted(attempt, status, json.dumps(headers), body)

    def withdraw(self, attempt: str, owner: str) -> None:
        self._change(f"DELETE FROM {self.name} WHERE id = %s AND status = {OPEN} AND headers = %s", attempt, owner)

    @contextlib.contextmanager
    def own_role(self, may_have_other: bool) -> Iterator[None]:
        """Leaves a role that the application has set. That one applies again at the commit."""
        if not may_have_other or self.connection.vendor != "postgresql":
            yield
            return
        (role, _), = self._rows("SELECT current_setting('role'), set_config('role', %s, true)", self.catalog.role)
        yield
        self._rows("SELECT set_config('role', %s, true)", role)

    def objection(self, attempt: str) -> str | None:
        """Returns the reason why this table is no evidence for the attempt, if there is one."""
        seconds, named, _ = attempt.split("-")
        identity, horizon = self._identity_and_horizon() or (None, 0)
        if identity != named:
            return "other-table"
        return "expired" if int(seconds) < horizon else None

    def close(self, attempt: str) -> dict[str, object]:
        try:
            with self._short_wait():
                self._insert("(id, status) VALUES (%s, %s)", attempt, TOMBSTONE)
        except OperationalError as error:
            if is_contention(error):
                return {"outcome": "running"}
            raise
        rows = self._rows("SELECT status, headers, body FROM nebis_receipt WHERE id = %s", attempt)
        if objection := self.objection(attempt):  # last, because clean-up may just have deleted the receipt
            return {"outcome": objection}
        (status, headers, body), = rows
        if status in (OPEN, TOMBSTONE):
            return {"outcome": "unsigned" if status == OPEN else "closed"}
        return {"outcome": "committed", "status": status, "headers": json.loads(headers),
                "body": None if body is None else base64.b64encode(body).decode()}

    def clean_up(self, retention: timedelta) -> None:
        """Deletes rows below the previous horizon, because an open that is under way may still see that one.

        What takes too long is left to the next run."""
        deadline = time.monotonic() + MAX_CLEAN_UP_SECONDS
        _, horizon = self._identity_and_horizon() or (None, 0)
        wanted = int(time.time() - retention.total_seconds())
        if wanted >= horizon + HORIZON_STEP_SECONDS:
            with self._short_wait():
                self._change("UPDATE nebis_receipt SET previous_horizon = horizon, horizon = %s "
                             "WHERE id = 'table' AND horizon = %s", wanted, horizon)
        (previous,), = self._rows("SELECT coalesce(max(previous_horizon), 0) FROM nebis_receipt WHERE id = 'table'")
        batch = f"SELECT id FROM nebis_receipt WHERE id < '{previous:010}' ORDER BY id LIMIT {BATCH_ROWS}"
        while time.monotonic() < deadline and (rows := self._rows(batch)):
            with self._short_wait():
                self._change("DELETE FROM nebis_receipt WHERE id <= %s", rows[-1][0])

    @contextlib.contextmanager
    def _short_wait(self) -> Iterator[None]:
        """A transaction that waits at most one second for a lock."""
        with contextlib.ExitStack() as stack:
            if self.connection.vendor == "mysql":
                (before,), = self._rows("SELECT @@innodb_lock_wait_timeout")
                stack.callback(self._restore, f"SET innodb_lock_wait_timeout = {before}")
                self._change("SET innodb_lock_wait_timeout = 1")
            elif self.connection.vendor == "sqlite":
                (before,), = self._rows("PRAGMA busy_timeout")
                stack.callback(self._restore, f"PRAGMA busy_timeout = {before}")
                self._change("PRAGMA busy_timeout = 1000")
            with transaction.atomic(self.connection.alias, durable=True):
                if self.connection.vendor == "postgresql":
                    self._change("SET LOCAL lock_timeout = '1s'")
                yield

    def _restore(self, sql: str) -> None:
        """The application must not get its connection back with another setting."""
        try:
            self._change(sql)
        except BaseException:
            self.connection.close()
            raise

    def _identity_and_horizon(self) -> tuple[Any, ...]:
        return next(iter(self._rows(f"SELECT identity, horizon FROM {self.name} WHERE id = 'table'")), ())

    def _accepted(self) -> str:
        return f"{self.name} WHERE id = 'table' AND identity = %s AND horizon <= %s"

    def _insert_if_accepted(self, attempt: str, status: int, headers: str | None, body: bytes | None) -> bool:
        seconds, identity, _ = attempt.split("-")
        return self._insert(f"(id, status, headers, body) SELECT %s, %s, %s, %s FROM {self._accepted()}",
                            attempt, status, headers, body, identity, int(seconds))

    def _insert(self, rest: str, *values: Any) -> bool:
        if self.connection.vendor == "mysql":
            return self._change(f"INSERT IGNORE INTO {self.name} {rest}", *values) == 1
        return self._change(f"INSERT INTO {self.name} {rest} ON CONFLICT DO NOTHING", *values) == 1

    def _change(self, sql: str, *values: Any) -> int:
        with self.connection.cursor() as cursor:
            cursor.execute(sql, values)
            return cursor.rowcount

    def _rows(self, sql: str, *values: Any) -> list[tuple[Any, ...]]:
        with self.connection.cursor() as cursor:
            cursor.execute(sql, values)
            return cursor.fetchall()
