#!/usr/bin/env python3
"""Checks the GitHub workflows with actionlint, and that the `make` targets which they call exist."""
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))
from server_kinds import conda

ROOT = Path(__file__).resolve().parents[2]
WORKFLOWS = sorted((ROOT / ".github/workflows").glob("*.yml"))


class Workflows(unittest.TestCase):
    def test_actionlint_accepts_them(self):
        program = os.environ.get("NEBIS_ACTIONLINT") or (
            conda.install("actionlint", "1", "set NEBIS_ACTIONLINT") / "bin/actionlint")
        result = subprocess.run([program, *WORKFLOWS], capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_their_targets_exist(self):
        called = {target for file in WORKFLOWS for target in re.findall(r"run: make ([a-z-]+)", file.read_text())}
        self.assertIn("release", called)
        self.assertLessEqual(called, set(re.findall(r"^([a-z-]+):", (ROOT / "Makefile").read_text(), re.M)))


if __name__ == "__main__":
    unittest.main()
