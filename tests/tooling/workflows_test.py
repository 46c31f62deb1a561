#!/usr/bin/env python3
"""Checks the GitHub workflows with actionlint, and that they call existing `make` targets and every group of tests."""
import re
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))
import downloads
import groups

ROOT = Path(__file__).resolve().parents[2]
WORKFLOWS = sorted((ROOT / ".github/workflows").glob("*.yml"))


class Workflows(unittest.TestCase):
    def test_actionlint_accepts_them(self):
        result = subprocess.run([downloads.actionlint(), *WORKFLOWS], capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_their_targets_exist(self):
        called = {target for file in WORKFLOWS for target in re.findall(r"run: make ([a-z-]+)", file.read_text())}
        self.assertIn("release", called)
        self.assertLessEqual(called, set(re.findall(r"^([a-z-]+):", (ROOT / "Makefile").read_text(), re.M)))

    def test_each_group_has_a_job(self):
        listed, = re.findall(r"group: \[([^]]*)]", (ROOT / ".github/workflows/ci.yml").read_text())
        self.assertEqual(listed.replace(",", " ").split(),
                         [name for name in groups.read_groups() if name != groups.LONG])


if __name__ == "__main__":
    unittest.main()
