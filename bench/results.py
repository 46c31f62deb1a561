# SPDX-License-Identifier: Apache-2.0
"""Reads what a benchmark saves with `--json`."""
from typing import Any

Results = dict[str, Any]
Figure = dict[str, Any]


class BenchError(Exception):
    """A measurement cannot be taken."""


def figures_of(results: Results) -> dict[str, Figure]:
    return {figure["name"]: figure for case in results["cases"] for figure in case["bounds"] + case["medians"]}
