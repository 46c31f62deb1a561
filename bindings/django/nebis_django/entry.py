# SPDX-License-Identifier: Apache-2.0
"""The part that both forms share: it takes the gateway's requests before other middleware, and answers questions."""
import functools
import json
import logging
from collections.abc import Callable
from inspect import iscoroutinefunction, markcoroutinefunction
from typing import Any

from asgiref.sync import async_to_sync, sync_to_async
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import Error, connections
from django.http import HttpRequest, HttpResponseBase
from django.urls import Resolver404, resolve

from .options import Options, read_options
from .table import Table
from .wire import ACTIONS, RUN_PATH, Message, Reply, restore_path

logger = logging.getLogger("nebis_django")
HAS_RECEIPT = "nebis.has_receipt"
OMISSIONS = "nebis.omissions"
UNAVAILABLE = ("The table nebis_receipt is unavailable. If it is missing, add nebis_django to INSTALLED_APPS, or to "
               "SHARED_APPS with django-tenants, and run `manage.py migrate`.")
FORMS = ("nebis_django.ReceiptMiddleware", "nebis_django.WatchingMiddleware")
# These only observe requests, and put themselves first.
MONITORING_AGENTS = ("opentelemetry.", "ddtrace.", "elasticapm.", "instana.", "scout_apm.", "django_prometheus.")
MAX_WARNINGS = 1000

warnings_given: set[str] = set()


class ReceiptError(RuntimeError):
    """The application did something that a receipt cannot cover."""


def warn_once(text: str) -> None:
    if text not in warnings_given and len(warnings_given) < MAX_WARNINGS:
        warnings_given.add(text)
        logger.warning("%s", text)


class TableReply(Reply):
    """Cleans up after it was sent. The gateway asks about once a minute, so the application needs no scheduler."""

    def __init__(self, options: Options) -> None:
        super().__init__(200, "answered", json.dumps(Table(connections[options.database]).describe()))
        self.options = options

    def close(self) -> None:
        try:
            Table(connections[self.options.database]).clean_up(self.options.retention)
        except Error as error:
            logger.warning("Old receipts could not be deleted, which will be tried again: %s", error)
        finally:
            super().close()


class Entry:
    sync_capable = async_capable = True

    def __init__(self, get_response: Callable[[HttpRequest], Any]) -> None:
        require_first_position()
        self.options = read_options()
        self.get_response = get_response
        self.is_async = iscoroutinefunction(get_response)
        if self.is_async:
            markcoroutinefunction(self)

    def __call__(self, request: HttpRequest) -> Any:
        if request.path_info not in ACTIONS:
            return self.get_response(request)
        # Under ASGI, the synchronous code further in returns to the thread of _serve, and so to its connection.
        return sync_to_async(self._serve)(request) if self.is_async else self._serve(request)

    def _run(self, request: HttpRequest, attempt_id: str, /) -> HttpResponseBase:
        raise NotImplementedError

    def _call_application(self, request: HttpRequest) -> HttpResponseBase:
        return (async_to_sync(self.get_response) if self.is_async else self.get_response)(request)

    def _serve(self, request: HttpRequest) -> HttpResponseBase:
        accepted = self._accept(request)
        return self._run(request, accepted) if isinstance(accepted, str) else accepted

    def _accept(self, request: HttpRequest) -> str | HttpResponseBase:
        """Returns the id of an attempt that is to run, and otherwise the reply."""
        message = Message.take_from(request)
        if not message.is_signed(self.options.secrets):
            return Reply(403, "bad-signature", "Give the gateway and the service the same NEBIS_RECEIPTS_SECRET.")
        if not message.is_well_formed():
            return Reply(400, "bad-request", "The method, Nebis-Receipt-Id or Nebis-Receipt-Path is invalid.")
        connection = connections[self.options.database]
        if hasattr(connection, "set_schema_to_public"):  # django-tenants keeps the previous request's tenant
            connection.set_schema_to_public()
        if message.action == "run":
            restore_path(request, message.path)
            request.META[HAS_RECEIPT], request.META[OMISSIONS] = True, message.omissions
            return message.attempt
        try:
            if message.action == "table":
                return TableReply(self.options)
            answer = Table(connection).close(message.attempt)
            return Reply(200, "answered", json.dumps({"id": message.attempt} | answer))
        except Error as error:
            logger.error("%s %s", UNAVAILABLE, error)
            return Reply(503, "failed", UNAVAILABLE)


def require_first_position() -> None:
    names = [name for name in settings.MIDDLEWARE or () if not name.startswith(MONITORING_AGENTS)]
    ours = [name for name in names if name in FORMS]
    if len(ours) > 1:
        raise ImproperlyConfigured("MIDDLEWARE can have either WatchingMiddleware or ReceiptMiddleware. Remove one.")
    if not ours or names[0] != ours[0]:
        raise ImproperlyConfigured(f"Put {ours[0] if ours else ' or '.join(FORMS)} first in MIDDLEWARE. "
                                   "Middleware before it would not see the request's real path.")


def name_of(view: Callable[..., Any]) -> str:
    return str(getattr(getattr(view, "view_class", view), "__qualname__", view))


@functools.lru_cache(maxsize=64)
def view_of_reserved_path(urlconf: Any) -> Callable[..., Any] | None:
    try:
        return resolve(RUN_PATH, urlconf).func
    except Resolver404:
        return None


def serves_every_path(request: HttpRequest, view: Callable[..., Any]) -> bool:
    """A version without the middleware would run such a view for the gateway's requests, and write no receipt."""
    return view is view_of_reserved_path(getattr(request, "urlconf", settings.ROOT_URLCONF))
