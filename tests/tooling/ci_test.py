#!/usr/bin/env python3
"""Which stages .ci/run runs after a failure, and what it reports. A copy of it runs on a stub of make."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
STAGES = ["lint", "test"]
MAKE = """#!/bin/sh
echo "$1" >>stages
echo "first line of $1"
seq 100
case " $FAILING " in *" $1 "*) echo "assertion of $1" >&2; exit 2 ;; esac
[ "$1" != test ] || echo " 1/2 Test  #7: shop.pays .......   Passed   12.00 sec"
"""


class Ci(unittest.TestCase):
    def run_ci(self, *failing):
        """Returns the report, which follows the output of the last stage."""
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / ".ci").mkdir()
        shutil.copy(SOURCE / ".ci/run", root / ".ci")
        (root / "make").write_text(MAKE)
        (root / "make").chmod(0o755)
        environment = os.environ | {"PATH": f"{root}:{os.environ['PATH']}", "FAILING": " ".join(failing)}
        result = subprocess.run([root / ".ci/run"], env=environment, capture_output=True, text=True, check=False)
        self.assertEqual((result.returncode, result.stderr), (1 if failing else 0, ""), result.stdout)
        self.assertEqual((root / "stages").read_text().split(), STAGES)
        report = result.stdout.partition("== the 20 slowest tests")[2]
        for stage in STAGES:
            self.assertIn(f"== make {stage} {'FAILED after' if stage in failing else 'took'} ", report)
            self.assertEqual(f"100\nassertion of {stage}\n" in report, stage in failing, report)
        self.assertNotIn("first line", report)
        self.assertTrue(report.endswith("".join(f"== FAILED: make {stage}\n" for stage in failing)), report)
        self.assertEqual("all passed" in report, not failing)
        return report

    def test_passes_and_prints_the_slowest_tests(self):
        self.assertRegex(self.run_ci(), "12.0 s +shop.pays")

    def test_one_failed_check_fails_the_run_and_skips_nothing(self):
        for stage in STAGES:
            with self.subTest(stage):
                self.run_ci(stage)

    def test_lists_every_failure(self):
        self.run_ci(*STAGES)


if __name__ == "__main__":
    unittest.main()
