#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The comparison of benchmark figures with the previous release, on made-up runs."""
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))
import guards
from results import BenchError, Results


def results(value: float, **fields: object) -> Results:
    figure = {"name": "rate", "value": value, "sense": "at least", "guarded": True} | fields
    return {"cases": [{"bounds": [figure], "medians": []}]}


class Guards(unittest.TestCase):
    def passes(self, current: list[float], previous: list[float], **fields: object) -> bool:
        """Each list has one value for each run that must take place."""
        self.order: list[str] = []

        def run(side: str, values: list[float]) -> Results:
            self.order.append(side)
            return results(values.pop(0), **fields)

        verdicts = guards.check(run("new", current), lambda: run("new", current), lambda: run("old", previous))
        self.assertEqual(current + previous, [])
        return all(verdict.ok for verdict in verdicts)

    def test_a_figure_within_the_margin_needs_one_pair(self) -> None:
        self.assertTrue(self.passes([81], [100]))
        self.assertTrue(self.passes([119], [100], sense="at most"))

    def test_a_regression_fails_after_three_pairs_in_alternating_order(self) -> None:
        self.assertFalse(self.passes([79] * 3, [100] * 3))
        self.assertFalse(self.passes([121] * 3, [100] * 3, sense="at most"))
        self.assertEqual(self.order, ["new", "old", "old", "new", "new", "old"])

    def test_an_outlier_on_either_side_does_not_fail(self) -> None:
        self.assertTrue(self.passes([50, 100, 100], [100, 200, 100]))

    def test_an_unguarded_figure_does_not_run_the_previous_release(self) -> None:
        self.assertTrue(self.passes([1], [], guarded=False))

    def test_a_guarded_figure_that_the_previous_release_lacks_is_an_error(self) -> None:
        with self.assertRaisesRegex(BenchError, "rate is guarded"):
            guards.check(results(1), lambda: results(1), lambda: results(1, name="other"))


if __name__ == "__main__":
    unittest.main()
