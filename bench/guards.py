# SPDX-License-Identifier: Apache-2.0
"""Decides whether a guarded figure is worse than in the previous release."""
from collections.abc import Callable
from dataclasses import dataclass

from previous_release import VERSION
from results import BenchError, Figure, Results, figures_of

MARGIN = 0.2
MAX_PAIRS = 3


@dataclass(frozen=True)
class Verdict:
    name: str
    value: float
    previous: float
    limit: float
    ok: bool

    def __str__(self) -> str:
        outcome = "ok" if self.ok else "miss"
        return f"bound {self.name} {self.value:.4g} {self.limit:.4g} {outcome} ({VERSION}: {self.previous:.4g})"


def judge(figure: Figure, previous_figures: dict[str, Figure]) -> Verdict:
    name, value = figure["name"], figure["value"]
    if name not in previous_figures:
        raise BenchError(f"{name} is guarded, but release {VERSION} does not measure it")
    previous = previous_figures[name]["value"]
    more_is_better = figure["sense"] == "at least"
    limit = previous * (1 - MARGIN if more_is_better else 1 + MARGIN)
    return Verdict(name, value, previous, limit, ok=value >= limit if more_is_better else value <= limit)


def check(first: Results, run_current: Callable[[], Results], run_previous: Callable[[], Results]) -> list[Verdict]:
    """Compares pairs of runs, beginning with `first`. Noise can spoil a pair, so a figure must miss in all to fail."""
    verdicts: dict[str, Verdict] = {}
    undecided = [name for name, figure in figures_of(first).items() if figure.get("guarded")]
    for pair in range(MAX_PAIRS):
        if not undecided:
            break
        # The order alternates, so that a machine that gets steadily faster or slower does not decide.
        if pair % 2:
            previous, current = run_previous(), run_current()
        else:
            current, previous = run_current() if pair else first, run_previous()
        verdicts |= {name: judge(figures_of(current)[name], figures_of(previous)) for name in undecided}
        undecided = [name for name in undecided if not verdicts[name].ok]
    return list(verdicts.values())
