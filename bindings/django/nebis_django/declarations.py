# SPDX-License-Identifier: Apache-2.0
"""A view's declaration of its effects, and how the middleware finds it before the view runs."""
import contextlib
import functools
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from inspect import iscoroutinefunction
from typing import Any, Literal, TypeVar, cast

from django.http import HttpRequest

from .attempt import Attempt, before_effect, current, is_in_view
from .options import EFFECTS, Options

View = TypeVar("View", bound=Callable[..., Any])
ATTRIBUTE = "nebis_effects"
MAX_WRAPPERS = 4


@dataclass(frozen=True)
class Declaration:
    commits_row_first: bool
    marks_start: bool = False
    is_decorator: bool = True

    def start(self, attempt: Attempt) -> None:
        attempt.is_watching = True
        if self.marks_start and not attempt.has_responded:
            before_effect.add(attempt)
        if self.commits_row_first:
            attempt.begin_effect()


@contextlib.contextmanager
def watching(declaration: Declaration) -> Iterator[list[Any]]:
    """The caller adds the view's result. What middleware writes after a failed view, such as a log, is no effect."""
    attempt, results = current.get(), list[Any]()
    if attempt:
        declaration.start(attempt)
    token = is_in_view.set(True)
    try:
        yield results
    finally:
        is_in_view.reset(token)
        if attempt and (not results or getattr(results[0], "status_code", 200) >= 400):
            attempt.is_watching = False


def declare(view: Callable[..., Any], declaration: Declaration) -> Callable[..., Any]:
    def declared(*args: Any, **kwargs: Any) -> Any:
        with watching(declaration) as results:
            results.append(view(*args, **kwargs))
            return results[0]

    async def declared_async(*args: Any, **kwargs: Any) -> Any:
        with watching(declaration) as results:
            results.append(await view(*args, **kwargs))
            return results[0]

    wrapped = functools.wraps(view)(declared_async if iscoroutinefunction(view) else declared)
    setattr(wrapped, ATTRIBUTE, declaration)
    return wrapped


def effects(kind: Literal["database", "external"], *, marks_start: bool = False) -> Callable[[View], View]:
    """Declares the effects of a view, or of a method of its class, and starts to watch its writes.

    With `marks_start`, an external view calls `begin_effect()` before its effect, and a failure before that is retried.
    """
    if kind not in EFFECTS:
        raise TypeError('Write @effects("database") if the view only writes to the database, and otherwise '
                        '@effects("external").')
    declaration = Declaration(commits_row_first=kind == "external" and not marks_start, marks_start=marks_start)

    def decorate(view: View) -> View:
        if isinstance(view, type):
            raise TypeError("@effects needs a function. For a class, apply it to a method such as post(), or to "
                            "as_view().")

        return cast(View, declare(view, declaration))

    return decorate


def declaration_in(function: Any, depth: int = MAX_WRAPPERS) -> Declaration | None:
    """Some wrappers, such as that of @api_view, copy no attributes. They hold the view, and no other function."""
    if isinstance(declaration := getattr(function, ATTRIBUTE, None), Declaration):
        return declaration
    cells: Any = getattr(function, "__closure__", None) or ()
    if depth > 0 and len(cells) == 1 and callable(cells[0].cell_contents):
        return declaration_in(cells[0].cell_contents, depth - 1)
    return None


def declaration_of(request: HttpRequest, view: Callable[..., Any], options: Options) -> Declaration | None:
    method = (request.method or "").lower()
    view_class = getattr(view, "view_class", None) or getattr(view, "cls", None)
    handler = (getattr(view, "actions", None) or {}).get(method, method)  # a ViewSet names its own methods
    for function in view, getattr(view_class, "dispatch", None), getattr(view_class, handler, None):
        if declaration := declaration_in(function):
            return declaration
    kind = options.effects.get(request.resolver_match.view_name) if request.resolver_match else None
    return Declaration(commits_row_first=kind == "external", is_decorator=False) if kind else None
