#!/usr/bin/env python3
"""Which stages .ci/run runs after a failure, and what it reports. A copy of it runs on stubs of make and cmake."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
STAGES = ["lint", "test", "deps", "test-rest-build", "test-rest"]
MAKE = """#!/bin/sh
echo "$1" >>stages
echo "first line of $1"
seq 100
case " $FAILING " in *" $1 "*) echo "assertion of $1" >&2; exit 2 ;; esac
[ "$1" != test-rest ] || echo 'group-sql = 12.00 sec*proc (3 tests)' >build/ctest-dev-tier2.log
"""


class Ci(unittest.TestCase):
    def run_ci(self, *failing, stages=STAGES):
        """Returns the report, which follows the output of the last stage."""
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ".ci/run", "tools/group-times":
            (root / name).parent.mkdir()
            shutil.copy(SOURCE / name, root / name)
        for name, text in {"make": MAKE, "cmake": "#!/bin/sh\nexec sleep 600\n"}.items():
            (root / name).write_text(text)
            (root / name).chmod(0o755)
        environment = os.environ | {"PATH": f"{root}:{os.environ['PATH']}", "FAILING": " ".join(failing)}
        result = subprocess.run([root / ".ci/run"], env=environment, capture_output=True, text=True, check=False)
        self.assertEqual((result.returncode, result.stderr), (1 if failing else 0, ""), result.stdout)
        self.assertEqual((root / "stages").read_text().split(), stages)
        report = result.stdout.partition("== the 20 slowest tests")[2]
        for stage in stages:
            self.assertIn(f"== make {stage} {'FAILED after' if stage in failing else 'took'} ", report)
            self.assertEqual(f"100\nassertion of {stage}\n" in report, stage in failing, report)
        self.assertNotIn("first line", report)
        self.assertTrue(report.endswith("".join(f"== FAILED: make {stage}\n" for stage in failing)), report)
        self.assertEqual("all passed" in report, not failing)
        return report

    def test_passes_and_prints_the_time_of_each_group(self):
        self.assertRegex(self.run_ci(), "12 s +sql +3 tests")

    def test_one_failed_check_fails_the_run_and_skips_nothing(self):
        for stage in "lint", "test", "test-rest":
            with self.subTest(stage):
                self.run_ci(stage)

    def test_lists_every_failure(self):
        self.run_ci("lint", "test", "test-rest")

    def test_ends_if_the_packages_or_the_build_are_missing(self):
        self.run_ci("test", "deps", stages=STAGES[:3])
        self.run_ci("test-rest-build", stages=STAGES[:4])


if __name__ == "__main__":
    unittest.main()
