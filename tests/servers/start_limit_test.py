#!/usr/bin/env python3
"""tools/servers waits for a server while it makes progress. The clock is a mock, and the processes are real."""
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))
from server_kinds import base

PERIOD = 5


class StartLimit(unittest.TestCase):
    def start(self, script):
        self.log = self.enterContext(tempfile.NamedTemporaryFile(buffering=0))
        self.server = self.enterContext(subprocess.Popen(["bash", "-c", script], stdin=subprocess.PIPE))
        self.clock = self.enterContext(mock.patch("time.monotonic", return_value=0))
        self.limit = base.StartLimit(self.server.pid, self.log.name, PERIOD)

    def is_reached_at(self, second):
        self.clock.return_value = second
        return self.limit.is_reached()

    def test_an_idle_server_gets_one_period(self):
        self.start("read")
        self.assertFalse(self.is_reached_at(PERIOD - 1))
        self.assertTrue(self.is_reached_at(PERIOD))

    def test_a_line_in_the_log_earns_another_period(self):
        self.start("read")
        self.log.write(b"recovering\n")
        self.assertFalse(self.is_reached_at(PERIOD))
        self.assertTrue(self.is_reached_at(2 * PERIOD))

    def test_the_work_of_a_child_process_earns_another_period(self):
        self.start("(until read -t 0; do :; done); exit")
        while base.processor_seconds(self.server.pid) < 0.2:
            time.sleep(0.01)
        self.assertFalse(self.is_reached_at(PERIOD))

    def test_progress_does_not_extend_the_wait_forever(self):
        self.start("read")
        self.log.write(b"trying again\n")
        self.assertTrue(self.is_reached_at(base.MAX_START_SECONDS))


if __name__ == "__main__":
    unittest.main()
