# SPDX-License-Identifier: Apache-2.0
"""Adds an attempt's row to the application's transactions, just before they commit.

A single write outside of a transaction is sent in one of its own, which it would have had anyway. So a write that
fails leaves no row. For what cannot run in a transaction, the row commits first.
"""
import contextlib
import functools
from collections.abc import Callable, Iterator
from typing import Any

from django.db import DatabaseError, Error, OperationalError, transaction
from django.db.backends.base.base import BaseDatabaseWrapper

from .attempt import Attempt, current, is_driver_in_transaction, is_in_transaction, is_in_view, unwatched
from .entry import warn_once
from .statements import ENDING, WRITING, Kind, kinds_of, text_of
from .table import sql_state

WRITER = "nebis_writer"  # on a connection: the attempt that has written in its open transaction
POSTGRES_IN_ERROR = 3
MYSQL_SERVER_LOST = 2013
MAX_CONTROL_CHARACTERS = 500
# These methods of a cursor pass no execute wrapper.
DIRECT_METHODS = ("callproc", "copy", "copy_from", "copy_expert", "executescript")


def watcher_of(connection: Any) -> Attempt | None:
    attempt = current.get()
    if not attempt or connection.alias in attempt.options.repeatable_databases:
        return None
    return attempt if attempt.is_watching or is_in_view.get() else None


def settle_unseen_commit(connection: Any) -> None:
    """A transaction with a write has ended unseen, or outlasts the request. It may commit without the row."""
    attempt: Attempt | None = vars(connection).pop(WRITER, None)
    if attempt and connection.connection is not None:
        attempt.begin_effect()


def roll_back(connection: Any) -> None:
    """Closes the connection if that fails, so that no other request gets the open transaction."""
    try:
        with connection.wrap_database_errors:
            connection.connection.rollback()
    except Error:
        with contextlib.suppress(Error):
            connection.close()


def commit_with_row(connection: Any, commit: Callable[[], Any]) -> Any:
    attempt: Attempt | None = vars(connection).pop(WRITER, None)
    is_postgres = connection.vendor == "postgresql" and connection.connection is not None
    if not attempt or (is_postgres and connection.connection.info.transaction_status == POSTGRES_IN_ERROR):
        return commit()
    try:
        attempt.prepare_commit(connection)
    except BaseException:
        # A commit that fails ends its transaction, and the application counts on that.
        roll_back(connection)
        connection.run_on_commit = []
        raise
    result = commit()
    attempt.has_row = attempt.has_row or attempt.may_have_row
    return result


def write_alone(connection: Any, attempt: Attempt, execute: Callable[[], Any]) -> Any:
    if connection.vendor != "sqlite":
        with transaction.atomic(connection.alias):
            vars(connection)[WRITER] = attempt
            return execute_in_transaction(connection, execute)
    # SQLite cannot commit before the caller has read the rows of RETURNING.
    had_effect = attempt.has_effect
    attempt.begin_effect()
    try:
        return execute()
    except DatabaseError:
        if not had_effect:
            attempt.withdraw()
        raise


def run_statement(connection: Any, kinds: list[Kind], execute: Callable[[], Any]) -> Any:
    attempt = watcher_of(connection) if not WRITING.isdisjoint(kinds) else None
    if attempt:
        attempt.has_tried = True
        if Kind.LASTING in kinds:
            warn_once("A request has written to a table without transactions, such as a MyISAM table, so a failure "
                      "holds its key. Convert the table to InnoDB.")
            attempt.begin_effect()
        if not attempt.needs_row:
            attempt.has_effect, attempt = True, None
    ends = not ENDING.isdisjoint(kinds)
    if not is_in_transaction(connection):
        settle_unseen_commit(connection)
        if not attempt:
            return execute()
        if {Kind.READ, Kind.WRITE, Kind.CALL}.issuperset(kinds):
            return write_alone(connection, attempt, execute)
        if ends or kinds[0] != Kind.BEGIN:
            attempt.begin_effect()
            return execute()
    if attempt:
        vars(connection)[WRITER] = attempt
    writer: Attempt | None = vars(connection).get(WRITER)
    if not writer:
        return execute()
    if kinds == [Kind.ROLLBACK]:
        del vars(connection)[WRITER]
    elif kinds == [Kind.COMMIT]:
        return commit_with_row(connection, execute)
    elif ends:
        writer.begin_effect()
    elif connection.vendor != "postgresql" and (Kind.OTHER in kinds or Kind.BEGIN in kinds):
        # MySQL may commit before such a statement. If it does not, the row stays in the transaction.
        writer.prepare_commit(connection)
    return execute() if ends else execute_in_transaction(connection, execute)


def execute_in_transaction(connection: Any, execute: Callable[[], Any]) -> Any:
    try:
        return execute()
    except Exception:
        if not is_driver_in_transaction(connection):  # the driver has refused the first statement, or rolled back
            vars(connection).pop(WRITER, None)
        raise


def watch_statement(execute: Callable[..., Any], sql: Any, params: Any, many: bool, context: dict[str, Any]) -> Any:
    connection = context["connection"]
    attempt = current.get() or vars(connection).get(WRITER)
    is_needed = attempt and (attempt.abandoned_writes or not (attempt.has_row and attempt.has_effect))
    if not is_needed and connection.vendor != "mysql":
        return execute(sql, params, many, context)
    text = text_of(sql, connection)
    was_in_transaction = is_in_transaction(connection)

    def send() -> Any:
        try:
            result = execute(sql, params, many, context)
        except OperationalError as error:
            if attempt and not was_in_transaction and WRITER in vars(connection) and is_from_client(connection, error):
                attempt.abandoned_writes.append((text, params))
            raise
        if attempt and (text, params) in attempt.abandoned_writes:
            attempt.abandoned_writes.remove((text, params))
        return result

    try:
        if not attempt or not is_needed:
            return execute(sql, params, many, context)
        kinds = attempt.catalog.kinds_of(text, connection.vendor)
        attempt.may_have_other_settings |= not {Kind.SETTING, Kind.CALL, Kind.OTHER}.isdisjoint(kinds)
        return run_statement(connection, kinds, send)
    except OperationalError:
        note_transient_failure(connection)
        raise
    finally:
        if connection.vendor == "mysql":
            note_mysql_transaction(connection, text)


def is_from_client(connection: Any, error: OperationalError) -> bool:
    """Whether the driver has stopped waiting, as after its time-out. The server may then have gone on."""
    return error.args[:1] == (MYSQL_SERVER_LOST,) if connection.vendor == "mysql" else not sql_state(error)


def note_transient_failure(connection: Any) -> None:
    if attempt := watcher_of(connection):
        attempt.has_tried = attempt.has_failed_transiently = True


def note_mysql_transaction(connection: Any, text: str) -> None:
    if len(text) > MAX_CONTROL_CHARACTERS:
        return
    for kind in kinds_of(text, "mysql", lambda _: False):
        if kind == Kind.BEGIN or kind in ENDING:
            connection.nebis_has_begun = kind == Kind.BEGIN


@functools.cache
def install() -> None:
    """Django has no signal before a commit, so this wraps the methods of its connections. Other requests pass."""
    base: Any = BaseDatabaseWrapper
    commit, rollback, connect, prepare_cursor = base.commit, base.rollback, base.connect, base._prepare_cursor

    def watched_commit(self: Any) -> None:
        if WRITER not in vars(self) or self.in_atomic_block:  # Django refuses the second
            commit(self)
        else:
            try:
                commit_with_row(self, lambda: commit(self))
            except OperationalError:
                note_transient_failure(self)
                raise
        self.nebis_has_begun = False

    def watched_rollback(self: Any) -> None:
        try:
            if WRITER in vars(self) and self.connection is not None and not is_driver_in_transaction(self):
                settle_unseen_commit(self)
        finally:
            if not self.in_atomic_block:
                vars(self).pop(WRITER, None)
                self.nebis_has_begun = False
            rollback(self)

    def watched_connect(self: Any) -> None:
        vars(self).pop(WRITER, None)
        self.nebis_has_begun = False
        with unwatched():
            connect(self)

    def watched_cursor(self: Any, driver_cursor: Any) -> Any:
        cursor = prepare_cursor(self, driver_cursor)
        if not current.get():
            return cursor
        if watch_statement not in self.execute_wrappers:
            self.execute_wrappers.insert(0, watch_statement)  # execute_wrapper() removes the last one
        for name in DIRECT_METHODS:
            if hasattr(driver_cursor, name):
                setattr(cursor, name, functools.partial(call_directly, self, getattr(cursor, name)))
        if hasattr(driver_cursor, "stream"):
            cursor.stream = functools.partial(stream, self, cursor.stream)
        return cursor

    base.commit, base.rollback = watched_commit, watched_rollback
    base.connect, base._prepare_cursor = watched_connect, watched_cursor


def call_directly(connection: Any, method: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
    return run_statement(connection, [Kind.OTHER], lambda: method(*args, **kwargs))


def stream(connection: Any, method: Callable[..., Any], query: Any, *args: Any, **kwargs: Any) -> Iterator[Any]:
    """psycopg sends the query when its first row is read. No commit can follow before the last one."""
    if attempt := current.get():
        kinds = attempt.catalog.kinds_of(text_of(query, connection), connection.vendor)
        if not WRITING.isdisjoint(kinds) and watcher_of(connection):
            if is_in_transaction(connection):
                attempt.has_tried, vars(connection)[WRITER] = True, attempt
            else:
                attempt.begin_effect()
    yield from method(query, *args, **kwargs)
