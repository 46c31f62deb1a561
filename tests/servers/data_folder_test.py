#!/usr/bin/env python3
"""Where tools/servers keeps a server's data. The free space is a mock, and the servers are real."""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[2] / "tools"
SERVERS = """
import runpy, shutil, types
shutil.disk_usage = lambda _: types.SimpleNamespace(free={free_gib} << 30)
runpy.run_path("servers", run_name="__main__")
"""


class DataFolder(unittest.TestCase):
    def setUp(self):
        self.disk, self.memory = (self.enterContext(tempfile.TemporaryDirectory()) for _ in range(2))

    def folder_of_redis(self, memory, *flags, free_gib=4):
        environment = {**os.environ, "TMPDIR": self.disk, "NEBIS_SERVERS_MEMORY": memory}
        command = [sys.executable, "-c", SERVERS.format(free_gib=free_gib), "up", "--json", *flags, "redis"]
        with subprocess.Popen(command, cwd=TOOLS, env=environment, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as tool:
            pid = json.loads(tool.stdout.readline())["pid"]
            self.assertEqual(tool.stdout.readline(), b"ready\n")
            return str(Path(f"/proc/{pid}/cwd").readlink().parents[1])

    def test_a_quick_server_uses_memory_and_leaves_nothing(self):
        self.assertEqual(self.folder_of_redis(self.memory, "--quick"), self.memory)
        self.assertEqual(os.listdir(self.memory), [])

    def test_a_durable_server_uses_the_disk(self):
        self.assertEqual(self.folder_of_redis(self.memory), self.disk)

    def test_too_little_memory_is_not_used(self):
        self.assertEqual(self.folder_of_redis(self.memory, "--quick", free_gib=3), self.disk)

    def test_a_missing_folder_is_ignored(self):
        for memory in ("", f"{self.memory}/missing"):
            with self.subTest(memory):
                self.assertEqual(self.folder_of_redis(memory, "--quick"), self.disk)


if __name__ == "__main__":
    unittest.main()
