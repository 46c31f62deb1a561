# SPDX-License-Identifier: Apache-2.0
"""One attempt in the watching form: its row, and what that allows its response to say."""
import contextlib
import json
import secrets
import threading
from collections.abc import Iterator
from contextvars import ContextVar
from typing import Any, Literal

from django.db import DatabaseError, Error, connections
from django.http import HttpResponseBase

from .catalog import Catalog
from .entry import ReceiptError, logger, warn_once
from .kept_parts import Omissions, kept_parts
from .options import Options
from .table import Table, sql_state
from .wire import ACKNOWLEDGEMENT, WRITES, Reply

OUTCOME = "Idempotency-Outcome"
RETRY_STATUSES = (401, 407, 408, 425, 429)
WRONG_PLACE = ("42501", "25006")  # no privilege, or a read-only transaction
POSTGRES_IDLE = 0
MAX_STORE_WAIT_SECONDS = 1

current: ContextVar[Attempt | None] = ContextVar("nebis_attempt", default=None)
# Tasks that a view has started keep this after the view has failed.
is_in_view: ContextVar[bool] = ContextVar("nebis_is_in_view", default=False)
# It stays set inside unwatched(). A request without a receipt has the value False.
of_request: ContextVar[Attempt | Literal[False] | None] = ContextVar("nebis_of_request", default=None)
before_effect: set[Attempt] = set()  # the attempts that will call begin_effect(), and have not responded


@contextlib.contextmanager
def unwatched() -> Iterator[None]:
    """The writes in this block are no effect of the request, such as a log entry. A retry can repeat them."""
    token = current.set(None)
    try:
        yield
    finally:
        current.reset(token)


def begin_effect() -> None:
    """Call it before an effect outside the database. From then on, a failure holds the key."""
    own = of_request.get()
    if attempt := current.get():
        attempt.begin_effect()
    elif own and not own.has_responded:
        own.begin_effect()
    elif own is None:
        mark_all_attempts()


def mark_all_attempts() -> None:
    """The call comes from a thread without a request's context, so it may be that of any attempt."""
    opened_before = {one.alias for one in connections.all(initialized_only=True) if one.connection is not None}
    try:
        for attempt in before_effect.copy():
            warn_once("begin_effect() was called in a thread that has no request's context, so it counts for all "
                      "requests that may have made the call. Call it in the view, before the work goes to a thread.")
            if not attempt.has_responded:
                attempt.begin_effect()
    finally:
        for connection in connections.all(initialized_only=True):
            if connection.alias not in opened_before:  # no request ends on this thread, so nothing would close it
                connection.close()


def reports_failure(response: HttpResponseBase) -> bool:
    """GraphQL reports its errors with the status 200."""
    try:
        errors = json.loads(getattr(response, "content", b""))["errors"]
    except (ValueError, LookupError, TypeError):
        errors = None
    return response.status_code >= 400 or (isinstance(errors, list) and len(errors) > 0)


def is_in_transaction(connection: Any) -> bool:
    """It also knows a transaction that the application has begun in SQL."""
    if connection.connection is None:
        return False
    return connection.in_atomic_block or not connection.autocommit or is_driver_in_transaction(connection)


def is_driver_in_transaction(connection: Any) -> bool:
    if connection.vendor == "postgresql":
        return connection.connection.info.transaction_status != POSTGRES_IDLE
    if connection.vendor == "sqlite":
        return connection.connection.in_transaction
    return not connection.autocommit or getattr(connection, "nebis_has_begun", False)  # mysqlclient does not tell


class Attempt:
    def __init__(self, attempt_id: str, options: Options, catalog: Catalog, omissions: Omissions) -> None:
        self.id, self.options, self.catalog, self.owner = attempt_id, options, catalog, secrets.token_hex(8)
        self.omissions = omissions
        self.is_watching = False  # from the declaration, until the view fails
        self.has_named_view = False  # NEBIS_RECEIPTS_EFFECTS declares its effects
        self.has_row = False
        self.may_have_row = False  # from the first try to commit it, whose result may be unknown
        self.has_effect = False  # false while the row has only been committed ahead of an external view
        self.is_stored_for_good = False  # a response without writes is stored, and no retry will follow it
        self.may_have_other_settings = False  # such as another role
        self.has_tried = False  # a statement might have written, or has failed transiently
        self.has_failed_transiently = False
        # The single writes that were rolled back when the client gave up on them, and might otherwise have committed.
        self.abandoned_writes: list[tuple[str, Any]] = []
        self.has_responded = False
        self.refusal: str | None = None
        # Held while the response is stored. A thread that the view has started may make its first write meanwhile.
        self.storing = threading.RLock()

    @property
    def needs_row(self) -> bool:
        return not self.has_row and not self.is_stored_for_good

    def begin_effect(self) -> None:
        self.has_effect = True
        self.commit_row()

    def commit_row(self) -> None:
        """Commits it apart from the application's transactions."""
        if not self.needs_row:
            return
        had_row, self.may_have_row = self.may_have_row, True
        with self._table() as table:
            if table.open(self.id, self.owner) or table.is_open_for(self.id, self.owner):
                self.has_row = True
                return
            if not self._needs_row_after_response():
                return
            self.may_have_row = had_row
            self.refusal = table.objection(self.id) or "duplicate"
        raise ReceiptError("This request may be retried by now, so it can no longer write. If the write may repeat, "
                           "put it into nebis_django.unwatched().")

    def prepare_commit(self, connection: Any) -> None:
        """Makes sure that the row commits with the connection's transaction, or before it."""
        self.has_effect = True
        if not self._needs_row_after_response(MAX_STORE_WAIT_SECONDS):  # on SQLite, storing waits for this transaction
            return
        if connection.alias != self.options.database or not self._insert_row(connection):
            self.commit_row()

    def withdraw(self) -> None:
        """Deletes the row, when it is known that nothing has happened."""
        with self._table() as table:
            table.withdraw(self.id, self.owner)
        self.has_row = self.may_have_row = self.has_effect = False

    def finish(self, response: HttpResponseBase) -> HttpResponseBase:
        """Stores the response if that is possible, and returns what is sent."""
        if self.abandoned_writes and not reports_failure(response):
            response.close()
            response = Reply(503, "failed", "A write of this request timed out, and was rolled back.")
        stated = response.get(OUTCOME, "").lower()
        has_failed = response.status_code >= 500 and stated != "final"
        try:
            if self.may_have_row and (not self.has_effect or (has_failed and stated == "not-executed")):
                self.withdraw()
            if not has_failed and not self.refusal:
                with self.storing:
                    self._store(response, stated)
        except (Error, ReceiptError) as error:
            # The gateway stores the response too. If it is lost as well, the row or its absence still decides.
            logger.warning("The response could not be stored in its receipt: %s", error)
        if self.refusal:  # if the application has caught it, its response may claim what has not happened
            response.close()
            return Reply(503, "failed" if self.may_have_row else self.refusal, "This attempt cannot run.")
        response[ACKNOWLEDGEMENT] = "committed" if not has_failed else "failed" if self.may_have_row else "rolled-back"
        return response

    def _needs_row_after_response(self, max_wait_seconds: float = -1) -> bool:
        """Waits for a response that is being stored, because its row may be the attempt's."""
        if self.storing.acquire(timeout=max_wait_seconds):
            self.storing.release()
        return self.needs_row

    def _sign(self, table: Table, response: HttpResponseBase) -> bool:
        """Stores the response in the row of a write, if there is one."""
        is_stated = response.has_header(OUTCOME)
        response.setdefault(OUTCOME, "final")
        if table.sign(self.id, int(response.status_code), *kept_parts(response, self.omissions), self.owner):
            self.has_row = True
        if not self.has_row and not is_stated:
            del response[OUTCOME]
        self.may_have_row = self.has_row
        return self.has_row

    def _store(self, response: HttpResponseBase, stated: str) -> None:
        status = int(response.status_code)
        if response.streaming:
            response.setdefault(OUTCOME, "final")
            self.commit_row()  # the generator may yet write or fail, so a lost response holds the key
            return
        with self._table() as table:
            if self.may_have_row and self._sign(table, response):
                return
            response[WRITES] = "none"
            may_pass = self.has_failed_transiently and not stated and reports_failure(response)
            if may_pass:
                response[OUTCOME] = stated = "not-executed"
            if not table.insert_signed(self.id, status, *kept_parts(response, self.omissions)):
                del response[WRITES]  # a late write may have committed its row first
                if may_pass:
                    del response[OUTCOME]
                if not self._sign(table, response):
                    self.refusal = table.objection(self.id) or "duplicate"
                return
        invites_retry = (status in RETRY_STATUSES or stated == "not-executed"
                         or (status >= 400 and response.has_header("Retry-After")))
        self.is_stored_for_good = not invites_retry  # otherwise the signed row refuses later writes

    def _insert_row(self, connection: Any) -> bool:
        """A failed statement would end a PostgreSQL transaction, so it gets a savepoint where it can fail."""
        table = Table(connection, self.catalog)
        is_careful = self.may_have_other_settings and connection.vendor == "postgresql"
        with unwatched(), connection.cursor() as cursor:
            if is_careful:
                cursor.execute("SAVEPOINT nebis")
            try:
                with table.own_role(is_careful):
                    is_inserted = (table.open(self.id, self.owner, in_applications_transaction=True)
                                   or table.is_open_for(self.id, self.owner))
            except DatabaseError as error:
                if not is_careful or sql_state(error) not in WRONG_PLACE:
                    raise
                cursor.execute("ROLLBACK TO SAVEPOINT nebis")
                return False
            if not is_inserted and not self._needs_row_after_response():
                return True
            if not is_inserted:  # another connection could wait for this transaction's locks
                self.refusal = table.objection(self.id) or "duplicate"
                raise ReceiptError("This request may be retried by now, so its transaction was rolled back.")
        self.may_have_row = True
        return True

    @contextlib.contextmanager
    def _table(self) -> Iterator[Table]:
        """Uses the application's connection if that is free, and otherwise opens one."""
        connection = connections[self.options.database]
        with unwatched(), contextlib.ExitStack() as stack:
            if is_in_transaction(connection):
                connection = connection.copy()
                connection.settings_dict["OPTIONS"].pop("pool", None)  # all of its connections may be waiting here
                stack.callback(connection.close)
            elif connection.connection is not None and connection.errors_occurred and not connection.is_usable():
                connection.close()
            yield Table(connection, self.catalog)
