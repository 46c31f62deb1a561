# SPDX-License-Identifier: Apache-2.0
"""The form in which a request is one transaction, which the middleware commits together with the receipt."""
from collections.abc import Callable
from typing import Any

from django.db import connections, transaction
from django.http import HttpRequest, HttpResponseBase

from .catalog import catalog_of
from .declarations import declaration_of
from .entry import HAS_RECEIPT, OMISSIONS, Entry, ReceiptError, logger, name_of, serves_every_path
from .guards import guarded_statements, require_one_transaction
from .kept_parts import kept_parts
from .table import Table
from .wire import ACKNOWLEDGEMENT, WRITES, Reply

GUARD = "nebis.guard"


class ReceiptMiddleware(Entry):
    def process_view(self, request: HttpRequest, view: Callable[..., Any], *_: object) -> None:
        if HAS_RECEIPT not in request.META:
            return
        if serves_every_path(request, view):
            raise ReceiptError(f"The view {name_of(view)} serves every path, so a version without the middleware would "
                               "run it without a receipt, and a retry could run it again. Give it a narrower pattern.")
        if declaration_of(request, view, self.options):
            raise ReceiptError(f"The view {name_of(view)} declares its effects, which needs WatchingMiddleware in "
                               "place of ReceiptMiddleware. It was not called.")
        require_one_transaction(view, self.options.database)
        request.META[GUARD].has_reached_view = True

    def _run(self, request: HttpRequest, attempt: str) -> HttpResponseBase:
        """Django reports an exception from here, also one of an on_commit callback, and answers 500."""
        alias = self.options.database
        table = Table(connections[alias], catalog_of(connections[alias], attempt))
        with transaction.atomic(alias, durable=True):
            if not table.open(attempt):
                return Reply(503, table.objection(attempt) or "duplicate", "This attempt cannot run.")
            with guarded_statements(self.options, table.catalog) as guard:
                request.META[GUARD] = guard
                response = self._call_application(request)
            status = int(response.status_code)
            if not guard.has_written:
                response[WRITES] = "none"
            if status >= 500:
                transaction.set_rollback(True, alias)
                logger.warning("%r answered %d. All its writes were rolled back, including those of middleware.",
                               request.path, status)
                response[ACKNOWLEDGEMENT] = "rolled-back"
                return response
            if guard.refusal:
                raise ReceiptError(f"{guard.refusal} The application caught this error, so its response was "
                                   "discarded.") from guard.refusal
            is_signed = False
            if not transaction.get_rollback(alias):
                with table.own_role(guard.may_have_other_role):
                    is_signed = table.sign(attempt, status, *kept_parts(response, request.META[OMISSIONS]))
            if not is_signed:
                raise ReceiptError("The application has broken the receipt's transaction, so its response was "
                                   "discarded. Use transaction.atomic() to undo a part of a request.")
            response[ACKNOWLEDGEMENT] = "committed"
        return response
