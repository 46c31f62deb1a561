#!/usr/bin/env python3
"""Starts the tarball and the jar before they are released. Usage: start_test.py FOLDER_OF_PACKAGES"""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PACKAGES = Path(sys.argv.pop(1)).resolve()


class Start(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def output_of(self, *command):
        run = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)
        return run.stdout

    def test_the_tarball_passes_its_self_test(self):
        tarball, = PACKAGES.glob("nebis-*.tar.gz")
        self.output_of("tar", "-xzf", tarball, "--strip-components=1")
        self.output_of("./nebis", "init", "cpp")
        self.output_of("./nebis", "selftest", "--config", "nebis.yaml")

    def test_the_jar_opens_an_engine(self):
        jar, = PACKAGES.glob("nebis-spring-boot-starter-*.jar")
        source = Path(__file__).resolve().with_name("OpenEngine.java")
        self.assertIn('"ready":true', self.output_of("java", "-cp", jar, source))


if __name__ == "__main__":
    unittest.main()
