# SPDX-License-Identifier: Apache-2.0
"""Tells from its text what a statement can do. A statement in doubt counts as a write."""
import enum
import re
from collections.abc import Callable
from typing import Any


class Kind(enum.Enum):
    READ = enum.auto()
    SETTING = enum.auto()
    WRITE = enum.auto()
    CALL = enum.auto()  # a query with a function that may write
    OTHER = enum.auto()  # may write, and may commit by itself or refuse to run in a transaction
    LASTING = enum.auto()  # writes to a table that no rollback restores
    BEGIN = enum.auto()
    COMMIT = enum.auto()
    ROLLBACK = enum.auto()


WRITING = {Kind.WRITE, Kind.CALL, Kind.OTHER, Kind.LASTING}
ENDING = {Kind.COMMIT, Kind.ROLLBACK}

ESCAPED = r"'(?:[^'\\]|\\.|'')*'"
ESCAPED_DOUBLE = r'"(?:[^"\\]|\\.|"")*"'
PLAIN = r''''[^']*'|"[^"]*"'''
# The server runs the content of /*! and /*M!, so only those marks are removed.
MYSQL = r"(?:#|--(?=[\0- ]|\Z))[^\n]*|/\*M?!\d*|/\*.*?\*/|`[^`]*`"
POSTGRES = rf"--[^\n\r]*|(?P<nesting>/\*)|(?<![\w$])(?:[eE]{ESCAPED}|(?P<tag>\$(?:[^\W\d]\w*)?\$).*?(?P=tag))"
# A session's settings decide whether a backslash escapes a quote. The usual reading comes first.
QUOTED = {vendor: [re.compile(rf'''{pattern}|(?P<unclosed>['"])''', re.S) for pattern in patterns]
          for vendor, patterns in {
              "mysql": [f"{MYSQL}|{ESCAPED}|{ESCAPED_DOUBLE}", f"{MYSQL}|{PLAIN}"],
              "postgresql": [f"{POSTGRES}|{PLAIN}", f'{POSTGRES}|{ESCAPED}|"[^"]*"'],
              "sqlite": [rf"--[^\n]*|/\*.*?\*/|`[^`]*`|\[[^\]]*\]|{PLAIN}"]}.items()}
COMMENT_MARKS = re.compile(r"/\*|\*/")
COMPOUND = re.compile(r"[\s(]*(\w+\s*:\s*)?begin\s+not\s+atomic\b")
QUERY = re.compile(r"(select|with|values|table|declare|explain)\b")
LOCKING = re.compile(r"\bfor\s+(no\s+key\s+)?update\b")
CHANGE = re.compile(r"(?<!\.)\b(insert|update|delete|merge|into|execute|create)\b(?!\()")
CALL = re.compile(r"(?<![\w$])([\w$]+)\s*\(")
WORD = re.compile(r"[\w$]+")
KINDS = [(re.compile(pattern + r"\b"), kind) for pattern, kind in (
    (r"(show|describe|savepoint|release|rollback(\s+\w+)?\s+to|fetch|move|close|deallocate|pragma)", Kind.READ),
    (r"(set\b[^;]*\bautocommit|set\s+(statement|password)|lock\s+tables|(commit|rollback)\s+prepared)", Kind.OTHER),
    (r"(set|reset|lock)", Kind.SETTING),
    (r"(insert|update|delete|merge|replace|notify)", Kind.WRITE),
    (r"(begin|start\s+transaction)", Kind.BEGIN),
    (r"(commit|end|prepare\s+transaction)", Kind.COMMIT),
    (r"(rollback|abort)", Kind.ROLLBACK))]


def text_of(sql: Any, connection: Any) -> str:
    text = sql.as_string(connection.connection) if hasattr(sql, "as_string") else sql
    return text.decode("latin-1") if isinstance(text, bytes) else str(text)


def end_of_comment(text: str, start: int) -> int:
    """A comment of PostgreSQL may contain others."""
    depth = 0
    for mark in COMMENT_MARKS.finditer(text, start):
        depth += 1 if mark[0] == "/*" else -1
        if depth == 0:
            return mark.end()
    return len(text)


def words_of(text: str, quoted: re.Pattern[str]) -> str | None:
    """Returns None if a quote is not closed. A quoted name keeps its letters, but can no longer look like a keyword."""
    parts, end = [], 0
    while match := quoted.search(text, end):
        if match.lastgroup == "unclosed":
            return None
        parts += [text[end:match.start()], " _" + re.sub(r"\W", "", match[0]) + " " if match[0][0] in '"`[' else " "]
        end = end_of_comment(text, match.start()) if match.lastgroup == "nesting" else match.end()
    return ("".join(parts) + text[end:]).replace("*/", " ").lower()


def readings_of(text: str, vendor: str) -> list[str]:
    """Returns the text without comments and literals, in each way in which the server may read it."""
    patterns = QUOTED.get(vendor, QUOTED["sqlite"])[:2 if "\\" in text else 1]
    return [words for quoted in patterns if (words := words_of(text, quoted)) is not None]


def kinds_of(text: str, vendor: str, may_write: Callable[[str], bool],
             without_rollback: frozenset[str] = frozenset()) -> list[Kind]:
    """Returns the kinds of a text's statements.

    `may_write` judges a word that stands before a parenthesis. `without_rollback` has the tables that keep every write.
    """
    def kind_of(statement: str) -> Kind:
        kind = kind_by_words(statement)
        if kind == Kind.WRITE and without_rollback and any(
                word in without_rollback or word[1:] in without_rollback for word in WORD.findall(statement)):
            return Kind.LASTING
        return kind

    def kind_by_words(statement: str) -> Kind:
        if not QUERY.match(statement):
            kind = next((kind for pattern, kind in KINDS if pattern.match(statement)), Kind.OTHER)
            has_expressions = vendor == "mysql" and kind in (Kind.READ, Kind.SETTING)
            return Kind.CALL if has_expressions and any(map(may_write, CALL.findall(statement))) else kind
        if CHANGE.search(LOCKING.sub(" ", statement)):
            return Kind.WRITE
        names = CALL.findall(statement)
        if any(map(may_write, names)):
            return Kind.CALL
        return Kind.SETTING if "set_config" in names else Kind.READ

    def kinds_in(words: str) -> list[Kind]:
        if vendor == "mysql" and COMPOUND.match(words):
            return [Kind.OTHER, Kind.COMMIT] if re.search(r"\b(commit|rollback|start)\b", words) else [Kind.OTHER]
        statements = (part.lstrip(" \t\r\n\f\v(") for part in words.split(";"))
        return [kind_of(statement) for statement in statements if statement]

    first, *others = [kinds_in(words) for words in readings_of(text, vendor)] or [[Kind.WRITE]]
    may_be_misread = WRITING.isdisjoint(first) and any(not WRITING.isdisjoint(kinds) for kinds in others)
    return [*first, Kind.WRITE] if may_be_misread else first
