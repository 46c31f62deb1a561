#!/usr/bin/env python3
"""tools/shuffled, on a made-up build folder whose tests note that they ran."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CASES = """
import unittest
from support import main
for name in "ABC":
    methods = {f"test_{number}": lambda self: print(self.id()) for number in range(4)}
    globals()[name] = type(name, (unittest.TestCase,), {**methods, "setUpClass": lambda: print("set-up")})
main()
"""


class Shuffled(unittest.TestCase):
    def setUp(self) -> None:
        self.build = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.add("compile", "FIXTURES_SETUP built")
        for name in "abcde":
            self.add(name, "LABELS group-shop FIXTURES_REQUIRED built")
        self.add("shop.quick", "LABELS group-gate")
        self.add("shop.long", "LABELS group-long")
        self.add("other", "LABELS group-other")

    def add(self, name: str, properties: str, check: str = "true") -> None:
        with open(self.build / "CTestTestfile.cmake", "a") as file:
            file.write(f'add_test({name} sh -c "echo {name} >>ran && {check}")\n'
                       f"set_tests_properties({name} PROPERTIES {properties})\n")

    def run_group(self, *options: str, exits: int = 0) -> tuple[list[str], str]:
        (self.build / "ran").write_text("")
        result = subprocess.run([ROOT / "tools/shuffled", self.build, "shop", "--load=1", *options],
                                capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, exits, result.stdout + result.stderr)
        return (self.build / "ran").read_text().split(), result.stdout

    def test_the_printed_seed_repeats_a_round(self) -> None:
        ran, output = self.run_group("--seed=1", "--rounds=2")
        first, second = ran[1:7], ran[7:]
        self.assertCountEqual(first, [*"abcde", "shop.quick"])
        self.assertNotEqual(first, second)
        self.assertIn("seed 2: " + " ".join(second), output)
        self.assertEqual(self.run_group("--seed=2")[0], ["compile", *second])

    def test_a_later_pass_does_not_hide_a_failure(self) -> None:
        self.add("unstable", "LABELS group-shop", "test $NEBIS_TEST_ORDER_SEED = 2")
        ran, output = self.run_group("--seed=1", "--rounds=2", exits=1)
        self.assertEqual(ran.count("unstable"), 2)
        self.assertIn("--seed 1 --only unstable\n13 passed, 1 failed", output)

    def test_an_empty_selection_fails(self) -> None:
        self.run_group("--only=other", exits=2)

    def test_the_seed_orders_the_cases_of_a_gateway_test(self) -> None:
        def order(seed: str) -> list[str]:
            return subprocess.run([sys.executable, "-Bc", CASES, "nebis"], cwd=ROOT / "tests/gateway", text=True,
                                  env={**os.environ, "NEBIS_TEST_ORDER_SEED": seed}, capture_output=True,
                                  check=True).stdout.split()

        first = order("1")
        self.assertEqual(order("1"), first)
        self.assertNotEqual(order("2"), first)
        self.assertCountEqual(order(""), first)


if __name__ == "__main__":
    unittest.main()
