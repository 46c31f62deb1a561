# SPDX-License-Identifier: Apache-2.0
"""Refuses views and statements whose writes would not commit together with the receipt."""
import contextlib
import functools
import re
from collections.abc import Callable, Iterator
from inspect import iscoroutinefunction
from typing import Any, cast

from django.db import OperationalError, connections, transaction

from .catalog import Catalog
from .entry import ReceiptError, name_of
from .options import Options, database_alias
from .statements import ENDING, WRITING, Kind, readings_of, text_of
from .table import MYSQL_DEADLOCK

WRITES = re.compile(r"(^|[;()])\s*(insert|update|delete|replace|merge|truncate|call|create|alter|drop)\b(?!\()")
RELEASE = re.compile(r'RELEASE SAVEPOINT "(\w+)"')
POSTGRES_IN_ERROR = 3


def one_transaction[View: Callable[..., Any]](view: View) -> View:
    """Runs one view as ATOMIC_REQUESTS would, with or without the gateway, and so allows receipts for it."""
    if iscoroutinefunction(view) or isinstance(view, type):
        raise TypeError("one_transaction needs a synchronous function. For a class, apply it to as_view().")

    @functools.wraps(view)
    def wrapped(*args: Any, **kwargs: Any) -> Any:
        with transaction.atomic(database_alias()):
            response = view(*args, **kwargs)
            # Django REST framework turns an exception into a response, and rolls back only under ATOMIC_REQUESTS.
            if getattr(response, "exception", False) is True:
                transaction.set_rollback(True, database_alias())
            return response

    vars(wrapped)["nebis_one_transaction"] = True
    return cast(View, wrapped)


def require_one_transaction(view: Callable[..., Any], alias: str) -> None:
    is_exempt = alias in getattr(view, "_non_atomic_requests", ())
    is_atomic = connections[alias].settings_dict["ATOMIC_REQUESTS"] and not is_exempt
    if not is_atomic and not hasattr(view, "nebis_one_transaction"):
        raise ReceiptError(f"The view {name_of(view)} does not run in one transaction, so it was not called. Use "
                           "ATOMIC_REQUESTS or @nebis_django.one_transaction, or remove `receipts` from its route.")


class StatementGuard:
    """An execute wrapper for all connections of one request."""

    def __init__(self, options: Options, catalog: Catalog) -> None:
        self.options, self.catalog = options, catalog
        self.lost_deadlock = self.has_reached_view = self.may_have_other_role = False
        self.refusal: ReceiptError | None = None
        self.written_blocks: set[str | None] = set()  # the savepoints of the outermost atomic blocks with a write

    @property
    def has_written(self) -> bool:
        return bool(self.written_blocks)

    def _note(self, connection: Any, text: str, kinds: list[Kind]) -> None:
        """The view runs in an atomic block. Most writes of middleware are outside of one, or come before the view."""
        self.may_have_other_role |= not {Kind.SETTING, Kind.CALL, Kind.OTHER}.isdisjoint(kinds)
        if not connection.savepoint_ids and text.startswith("ROLLBACK TO SAVEPOINT "):
            self.written_blocks.discard(text.split()[-1].strip('"`'))
        elif self.has_reached_view and connection.savepoint_ids and not WRITING.isdisjoint(kinds):
            self.written_blocks.add(connection.savepoint_ids[0])

    def _refuse(self, reason: str) -> ReceiptError:
        self.refusal = ReceiptError(reason)
        return self.refusal

    def __call__(self, execute: Callable[..., Any], sql: Any, params: Any, many: bool, context: dict[str, Any]) -> Any:
        connection = context["connection"]
        text = text_of(sql, connection)
        if connection.alias != self.options.database:
            is_repeatable = connection.alias in self.options.repeatable_databases
            if not is_repeatable and any(map(WRITES.search, readings_of(text, connection.vendor))):
                raise self._refuse(f"A retry would repeat this write to the database {connection.alias!r}. Move it "
                                   "into transaction.on_commit(), or allow it in NEBIS_RECEIPTS_REPEATABLE_DATABASES.")
            return execute(sql, params, many, context)
        kinds = self.catalog.kinds_of(text, connection.vendor)
        if Kind.BEGIN in kinds or not ENDING.isdisjoint(kinds):
            raise self._refuse("A request with a receipt must not begin or end a transaction in SQL. "
                               "Use transaction.atomic(), or WatchingMiddleware.")
        if Kind.LASTING in kinds:
            raise self._refuse("A retry would repeat this write to a table without transactions, such as a MyISAM "
                               "table. Convert the table to InnoDB, or use WatchingMiddleware.")
        if self.lost_deadlock or (connection.vendor == "sqlite" and not connection.connection.in_transaction):
            # A database error, because Django expects one if it cannot return to a savepoint.
            raise OperationalError("The request's transaction has ended, so this statement would have no receipt.")
        if connection.vendor == "postgresql":
            undo_failed_block(connection, text)
        self._note(connection, text, kinds)
        try:
            return execute(sql, params, many, context)
        except OperationalError as error:
            self.lost_deadlock = error.args[:1] == (MYSQL_DEADLOCK,)
            raise


def undo_failed_block(connection: Any, sql: str) -> None:
    """Without a receipt, the application's outermost block ends with COMMIT, which rolls back after a caught error.

    Here it ends with RELEASE, which would raise an error instead.
    """
    release = None if connection.savepoint_ids else RELEASE.fullmatch(sql)
    if release and connection.connection.info.transaction_status == POSTGRES_IN_ERROR:
        connection.savepoint_rollback(release[1])


@contextlib.contextmanager
def guarded_statements(options: Options, catalog: Catalog) -> Iterator[StatementGuard]:
    guard = StatementGuard(options, catalog)
    with contextlib.ExitStack() as stack:
        for connection in connections.all():
            # execute_wrapper() would remove the last wrapper, which may be one that a monitoring tool has added since.
            connection.execute_wrappers.append(guard)
            stack.callback(connection.execute_wrappers.remove, guard)
        yield guard
