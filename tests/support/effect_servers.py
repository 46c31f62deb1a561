"""Server processes that share one SQLite store, and whose effects are counted in a file; see effect_file.hpp."""
import os
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

PATIENCE = 60


def eventually(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("the condition never held")
        time.sleep(0.01)


class ServerTest(unittest.TestCase):
    """The program in $SERVER prints its ports on one line when it serves."""

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.folder / "effects").touch()
        (cls.folder / "nebis.yaml").touch()

    def setUp(self):
        self.key = self._testMethodName[:60]

    @classmethod
    def launch(cls, *arguments, cleanup=None):
        """Returns the process and its ports. It is killed at the end of the class, unless `cleanup` says when."""
        process = subprocess.Popen([os.environ["SERVER"], *arguments], cwd=cls.folder, stdout=subprocess.PIPE,
                                   text=True)
        for step in (process.stdout.close, process.wait, process.kill):
            (cleanup or cls.addClassCleanup)(step)
        return process, [int(port) for port in process.stdout.readline().split()]

    def runs(self, key=None):
        return (self.folder / "effects").read_text().splitlines().count(key or self.key)

    def release(self, key=None):
        (self.folder / f"release-{key or self.key}").touch()
