# SPDX-License-Identifier: Apache-2.0
"""What a receipt keeps of a response."""
import gzip
import re
import zlib
from dataclasses import dataclass

from django.http import HttpResponseBase

MAX_BODY_BYTES = 1 << 20
MAX_HEADER_BYTES = 32 << 10
# With a digest of the whole body, a masked copy would let a reader try passwords.
BODY_DIGESTS = {"etag", "content-md5", "digest", "content-digest", "repr-digest"}
TEXT_MEMBER = re.compile(rb'"([\w-]{3,24})"(\s*:\s*)"(?!\**")[^"\\]*(?:\\.[^"\\]*)*"')


@dataclass(frozen=True)
class Omissions:
    """What the gateway has told the receipt to leave out, in lower case."""

    headers: frozenset[str]
    secrets: frozenset[str]  # JSON members, without "_" and "-"


def kept_body(response: HttpResponseBase, body: bytes, secrets: frozenset[str]) -> bytes | None:
    """A failure keeps its body with asterisks, because a bare status would tell its retry that it is done."""
    def mask(member: re.Match[bytes]) -> bytes:
        is_secret = member[1].translate(None, b"_-").decode().lower() in secrets
        return b'"%s"%s"***"' % member.groups() if is_secret else member[0]

    is_compressed = response.get("Content-Encoding", "").lower() == "gzip"
    try:
        text = gzip.decompress(body) if is_compressed else body
    except (OSError, EOFError, zlib.error):
        return None
    if not re.match(rb"\s*[\[{]", text) or (masked := TEXT_MEMBER.sub(mask, text)) == text:
        return body
    if response.status_code < 400:
        return None
    return gzip.compress(masked) if is_compressed else masked


def kept_parts(response: HttpResponseBase, omissions: Omissions) -> tuple[list[tuple[str, str]], bytes | None]:
    """Returns the headers and the body. Without a body, the receipt has only the status."""
    headers = [*response.items(), *(("Set-Cookie", cookie.OutputString()) for cookie in response.cookies.values())]
    headers = [(name, value) for name, value in headers if name.lower() not in omissions.headers]
    body = getattr(response, "content", None)
    if body is None or len(body) > MAX_BODY_BYTES or sum(len(a) + len(b) for a, b in headers) > MAX_HEADER_BYTES:
        return [], None
    kept = kept_body(response, body, omissions.secrets)
    if kept != body:
        headers = [(name, value) for name, value in headers if name.lower() not in BODY_DIGESTS]
    return [] if kept is None else headers, kept
