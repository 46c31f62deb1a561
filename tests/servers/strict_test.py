#!/usr/bin/env python3
"""The servers of tests refuse a client without a password, and every test that does not use them says why."""
import contextlib
import re
import socket
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
START = re.compile(r"""tools/servers["')]*,? "?(?:run|up)\b""")


@contextlib.contextmanager
def servers(*arguments):
    """Yields the port of each server by its name."""
    with subprocess.Popen([ROOT / "tools/servers", "up", "--quick", *arguments], text=True, stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as tool:
        lines = iter(tool.stdout.readline, "ready\n")
        yield {name: int(address.rpartition(":")[2]) for name, address, *_ in map(str.split, lines)}


def output_of(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout


def psql(login, port):
    return output_of("psql", "-XwAtc", "SELECT 'logged in'", f"postgres://{login}@127.0.0.1:{port}/postgres")


def first_reply(port, request):
    with socket.create_connection(("127.0.0.1", port), 60) as link:
        link.sendall(request)
        return link.recv(4096)


def redis_get(port):
    return first_reply(port, b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n")


class Strict(unittest.TestCase):
    def test_postgres_and_its_poolers_ask_for_scram(self):
        start = b"\0\3\0\0user\0app\0database\0postgres\0\0"
        with servers("--strict", "postgres-pgbouncer", "postgres-pgpool") as ports:
            self.assertEqual(len(ports), 5)
            for name, port in ports.items():
                with self.subTest(name):
                    self.assertIn(b"SCRAM-SHA-256", first_reply(port, (len(start) + 4).to_bytes(4, "big") + start))
                    self.assertNotIn("logged in", psql("app:wrong", port))
                    self.assertIn("logged in", psql("app:app-secret", port))

    def test_redis_and_what_stands_before_it_ask_for_a_login(self):
        with servers("--strict", "redis-sentinel", "twemproxy") as ports:
            self.assertEqual(len(ports), 8)
            for name, port in ports.items():
                with self.subTest(name):
                    self.assertRegex(first_reply(port, b"*1\r\n$4\r\nPING\r\n"), b"^-NOAUTH")

    def test_mariadb_has_no_account_without_a_password(self):
        with servers("--strict", "mariadb") as ports:
            client = ["mariadb", "--no-defaults", "-h127.0.0.1", f"-P{ports['mariadb']}", "-Ne", "SELECT 'logged in'"]
            self.assertIn("Access denied", output_of(*client, "-uroot"))
            self.assertIn("logged in", output_of(*client, "-uapp", "-papp-secret"))

    def test_without_the_flag_the_programs_of_earlier_releases_need_no_password(self):
        with servers("postgres", "redis") as ports:
            self.assertIn("logged in", psql("app", ports["postgres"]))
            self.assertEqual(redis_get(ports["redis"]), b"$-1\r\n")

    def test_a_caller_without_the_flag_gives_its_reason(self):
        found = subprocess.check_output(["git", "grep", "-l", "tools/servers", "--", "bench", "bindings", "examples",
                                         "proof", "tests", ":!*.md", ":!tests/servers", ":!tests/support/servers.cpp"],
                                        cwd=ROOT, text=True)
        for name in found.split():
            lines = (ROOT / name).read_text().splitlines()
            for number, line in enumerate(lines):
                if START.search(line) and "--strict" not in line:
                    self.assertIn("Lenient servers: ", "".join(lines[max(0, number - 2):number]),
                                  f"{name}:{number + 1} needs --strict, or a comment with the reason")


if __name__ == "__main__":
    unittest.main()
