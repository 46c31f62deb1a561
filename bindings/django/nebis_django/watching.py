# SPDX-License-Identifier: Apache-2.0
"""The watching form. The application's transactions stay as they are, and none commits without the attempt's row."""
import contextlib
import functools
from collections.abc import Callable, Iterator
from typing import Any

from asgiref.sync import sync_to_async
from django.core.handlers.base import BaseHandler
from django.db import connections
from django.http import HttpRequest, HttpResponseBase

from .attempt import RETRY_STATUSES, Attempt, before_effect, current, of_request
from .catalog import catalog_of
from .connections import install, settle_unseen_commit
from .declarations import Declaration, declaration_of, declare
from .entry import HAS_RECEIPT, OMISSIONS, Entry, ReceiptError, name_of, serves_every_path, warn_once
from .wire import ACTIONS

VIEW = "nebis.view"


@functools.cache
def watch_named_views() -> None:
    """The result of a view in NEBIS_RECEIPTS_EFFECTS must be seen before other middleware, as a decorator sees it."""
    handler: Any = BaseHandler
    make_view_atomic = handler.make_view_atomic

    def make_view_watched(self: Any, view: Callable[..., Any]) -> Callable[..., Any]:
        attempt, atomic = current.get(), make_view_atomic(self, view)
        return declare(atomic, Declaration(commits_row_first=False)) if attempt and attempt.has_named_view else atomic

    handler.make_view_atomic = make_view_watched


@contextlib.contextmanager
def running(attempt: Attempt | None) -> Iterator[None]:
    """Without an attempt, the request has no receipt."""
    tokens = current.set(attempt), of_request.set(attempt or False)
    try:
        yield
    finally:
        current.reset(tokens[0])
        of_request.reset(tokens[1])
        if attempt:
            attempt.has_responded = True
            before_effect.discard(attempt)


class WatchingMiddleware(Entry):
    def __init__(self, get_response: Callable[[HttpRequest], Any]) -> None:
        super().__init__(get_response)
        install()
        watch_named_views()

    def __call__(self, request: HttpRequest) -> Any:
        if self.is_async:
            return self._call_async(request)
        with running(None):
            return super().__call__(request)

    async def _call_async(self, request: HttpRequest) -> HttpResponseBase:
        """The application runs in the server's own task, because a task that it starts may outlive the request."""
        with running(None):
            if request.path_info not in ACTIONS:
                return await self.get_response(request)
            accepted = await sync_to_async(self._accept)(request)
            if not isinstance(accepted, str):
                return accepted
            attempt = await sync_to_async(self._begin)(request, accepted)
            with running(attempt):
                response = await self.get_response(request)
            return await sync_to_async(self._end)(request, attempt, response)

    def process_view(self, request: HttpRequest, view: Callable[..., Any], *_: object) -> None:
        attempt = current.get()
        if HAS_RECEIPT not in request.META or not attempt:
            return
        if serves_every_path(request, view):
            raise ReceiptError(f"The view {name_of(view)} serves every path, so a version without the middleware would "
                               "run it without a receipt. It was not called. Give it a narrower pattern, or remove "
                               "`receipts` from its route.")
        declaration = declaration_of(request, view, self.options)
        if not declaration:
            url_name = request.resolver_match.view_name if request.resolver_match else ""
            raise ReceiptError(f"The view {name_of(view)} declares no effects, so it was not called. Give it "
                               '@nebis_django.effects("database") or ("external"), or name '
                               f"{url_name!r} in NEBIS_RECEIPTS_EFFECTS, or remove `receipts` from its route.")
        request.META[VIEW] = name_of(view), declaration
        if not declaration.is_decorator:
            attempt.has_named_view = True
            declaration.start(attempt)
        elif declaration.commits_row_first:
            # Within ATOMIC_REQUESTS, that would need a second connection. If the view is not reached, it is withdrawn.
            attempt.commit_row()

    def process_exception(self, request: HttpRequest, _: Exception) -> None:
        if attempt := current.get():
            attempt.is_watching = False

    def _run(self, request: HttpRequest, attempt_id: str) -> HttpResponseBase:
        attempt = self._begin(request, attempt_id)
        with running(attempt):
            response = self.get_response(request)
        return self._end(request, attempt, response)

    def _begin(self, request: HttpRequest, attempt_id: str) -> Attempt:
        catalog = catalog_of(connections[self.options.database], attempt_id)
        return Attempt(attempt_id, self.options, catalog, request.META[OMISSIONS])

    def _end(self, request: HttpRequest, attempt: Attempt, response: HttpResponseBase) -> HttpResponseBase:
        for connection in connections.all(initialized_only=True):
            settle_unseen_commit(connection)
        response = attempt.finish(response)
        if VIEW not in request.META:
            return response
        name, declaration = request.META[VIEW]
        if declaration.commits_row_first and attempt.has_effect and response.status_code in RETRY_STATUSES:
            warn_once(f"The external view {name} has answered {response.status_code}, so its retries get that response "
                      "too. If it checks a login or a limit first, declare marks_start=True, and call begin_effect().")
        if attempt.is_watching and response.status_code < 400 and not attempt.may_have_row and not attempt.has_tried:
            warn_once(f"The view {name} succeeded without any visible write. If it writes from another thread or "
                      'through another driver, or has another effect, a retry can repeat that. Declare "external" '
                      "then.")
        return response
