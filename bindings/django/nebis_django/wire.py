# SPDX-License-Identifier: Apache-2.0
"""The HTTP side of the receipt protocol, version 1."""
import hmac
import re
from dataclasses import dataclass
from urllib.parse import unquote, unquote_to_bytes

from django.core.handlers.asgi import ASGIRequest
from django.core.handlers.wsgi import get_path_info
from django.http import HttpRequest, HttpResponse

from .kept_parts import Omissions

ACTIONS = {f"/_nebis/receipts/v1/{action}": action for action in ("table", "run", "close")}
RUN_PATH = "/_nebis/receipts/v1/run"
ACKNOWLEDGEMENT = "Nebis-Receipt"
WRITES = "Nebis-Receipt-Writes"


@dataclass(frozen=True, repr=False)
class Message:
    action: str
    method: str
    attempt: str
    path: str
    signature: str
    omissions: Omissions

    @staticmethod
    def take_from(request: HttpRequest) -> Message:
        """Removes the protocol's headers, so that no error report shows them."""
        attempt, path, signature, *lists = (request.META.pop(f"HTTP_NEBIS_RECEIPT_{name}", "")
                                            for name in ("ID", "PATH", "SIGNATURE", "OMIT", "SECRETS"))
        vars(request).pop("headers", None)
        return Message(ACTIONS[request.path_info], request.method or "", attempt, path, signature,
                       Omissions(*(frozenset(names.lower().replace(",", " ").split()) for names in lists)))

    def is_signed(self, secrets: list[bytes]) -> bool:
        text = "\n".join((self.action, self.method, self.attempt, self.path)).encode("latin-1")
        return any(hmac.compare_digest(hmac.digest(secret, text, "sha256").hex().encode(), self.signature.encode())
                   for secret in secrets)

    def is_well_formed(self) -> bool:
        if self.action == "table":
            return self.method == "GET"
        if not re.fullmatch(r"[0-9]{10}-[0-9a-f]{16}-[0-9a-f]{32}", self.attempt):
            return False
        return self.method == "POST" if self.action == "close" else bool(re.fullmatch(r"/[^?#\0- ]*", self.path))


def restore_path(request: HttpRequest, path: str) -> None:
    sent, raw = request.path_info, path.encode("latin-1")
    if isinstance(request, ASGIRequest):
        request.path_info = request.META["PATH_INFO"] = unquote(raw)
        scope = request.scope
        request.scope = {**scope, "path": scope["path"].removesuffix(sent) + request.path_info,
                         "raw_path": (scope.get("raw_path") or b"").removesuffix(sent.encode()) + raw,
                         "headers": [pair for pair in scope["headers"] if not pair[0].startswith(b"nebis-receipt-")]}
    else:
        request.path_info = get_path_info({"PATH_INFO": unquote_to_bytes(raw).decode("latin-1")})
        request.META["PATH_INFO"] = request.path_info
        for name in request.META.keys() & {"RAW_URI", "REQUEST_URI"}:
            request.META[name] = request.META[name].replace(sent, path, 1)
    request.path = request.path.removesuffix(sent) + request.path_info


class Reply(HttpResponse):
    """A response of the middleware itself."""

    def __init__(self, status: int, word: str, text: str) -> None:
        super().__init__(text, "application/json" if status == 200 else "text/plain", status)
        self[ACKNOWLEDGEMENT] = word
        self["Cache-Control"] = "no-store"
        self["Content-Length"] = len(self.content)
