#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""bench_gateway_test.py NEBIS: the gateway benchmark reports its figures and rejects a gateway that is wrong."""
import re
import subprocess
import sys
import unittest
from pathlib import Path

RUN = Path(__file__).resolve().parents[2] / "bench/gateway/run"
NEBIS = sys.argv.pop(1)


def bench(*arguments):
    return subprocess.run([RUN, "--nebis", NEBIS, "--quick", *arguments], capture_output=True, text=True)


class BenchGateway(unittest.TestCase):
    def test_it_prints_aims_and_only_a_count_has_a_fixed_bound(self):
        result = bench("--only", "gateway-tls", "replay-to-nginx,gateway-idle")
        for name in ("gateway-tls-to-nginx", "gateway-replay-to-nginx", "gateway-idle-connection"):
            self.assertRegex(result.stdout, rf"(?m)^aim {name} \S+ \S+ (met|open)$", result.stderr)
        self.assertEqual(re.findall(r"(?m)^bound (\S+)", result.stdout), ["gateway-idle-connection"])
        self.assertEqual(result.returncode, 1 if " miss\n" in result.stdout else 0)

    def test_it_counts_two_commits_and_the_stored_bytes_of_a_request(self):
        result = bench("--only", "postgres-commits", "postgres-bytes")
        self.assertEqual(result.returncode, 0, result.stderr)
        medians = {name: float(value) for name, value in re.findall(r"(?m)^median (\S+) (\S+)", result.stdout)}
        self.assertEqual(round(medians["gateway-postgres-commits"]), 2)
        self.assertGreater(medians["gateway-postgres-bytes"], 200)

    def test_a_replay_that_reaches_the_service_fails_the_run(self):
        result = bench("--only", "replay-to-nginx", "--set", "enforcement=off")
        self.assertEqual((result.returncode, result.stdout), (2, ""))
        self.assertRegex(result.stderr, r"gateway-replay sent \d+ keys to the service more than once")

    def test_a_refused_request_fails_the_run(self):
        result = bench("--only", "memory-to-nginx", "--set", "gateway.max-connections=8")
        self.assertEqual((result.returncode, result.stdout), (2, ""))
        self.assertIn("gateway-memory failed requests", result.stderr)

    def test_an_unknown_figure_is_refused(self):
        result = bench("--only", "envoy")
        self.assertEqual(result.returncode, 2)
        self.assertIn("no figure has 'envoy' in its name", result.stderr)


if __name__ == "__main__":
    unittest.main()
