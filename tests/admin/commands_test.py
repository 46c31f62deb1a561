#!/usr/bin/env python3
"""What all subcommands share, and what `selftest` leaves. Run it under `tools/servers run --strict postgres redis`."""
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import tempfile
import time
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path

from admin_support import NEBIS, AdminTest, eventually, main
from postgres_login import sql

REDIS = {"driver": "redis", "address": os.environ["NEBIS_TEST_REDIS"], "username": "nebis-lock",
         "password": "lock-secret"}
STORE_USER = {"username": "nebis-store", "password": "store-secret"}
PATIENT = "--set budget-millis=30s lock-expire-millis=60s"
INIT = {"init gateway", "init spring", "init cpp"}
WITHOUT_CONFIGURATION = {"completion", "conformance", "config schema"} | INIT
SERVERS = {"gateway", "dashboard"}
OWN_FORMAT = {"completion", "config schema", "config show"} | INIT
# The arguments that a subcommand needs, and the error that shows that it has read the store or the configuration.
# Subcommands that are not listed must succeed without arguments. ID stands for an unknown record.
CALLS = {
    "backup": ("backup.db", None),
    "config accept": ("default --dry-run --set=gateway.upstream=http://127.0.0.1:1", None),
    "copy": ("--to=to.yaml", None),
    "erase": ("--caller=nobody --dry-run", None),
    "key explain": ("request.http", None),
    "migrate down": ("", "would delete 1 record of"),
    "parked discard": ("--all --dry-run", None),
    "parked resend": ("--all --dry-run", None),
    "records acknowledge": ("ID --reason=r --dry-run", "no standing effects"),
    "records accept": ("ID --reason=r --dry-run", "not a request with steps"),
    "records ask": ("ID --reason=r", "resolver"),
    "records audit": ("k1", None),
    "records find": ("k1", None),
    "records purge": ("ID --reason=r --dry-run", None),
    "records settle": ("ID --did-not-happen --reason=r --dry-run", None),
    "records show": ("k1", None),
    "reseal": ("--set=seal.keys.first.secret=" + "s" * 32, None),
    "selftest": (PATIENT, None),
    "split": ("--operation=default", "has 1 table,"),
    "v1 clean": (f"--set=lock.url=redis://nebis-v1:v1-secret@{REDIS['address']}", None),
    "v1 scan": (f"--set=lock.url=redis://nebis-v1:v1-secret@{REDIS['address']}", None),
}


def commands(*path):
    """Yields the name and the help of every subcommand that has none of its own."""
    text = subprocess.check_output([NEBIS, *path, "--help"], text=True)
    names = re.findall(r"^  ([\w-]+) ", text.partition("\nSubcommands:\n")[2].split("\n\n")[0], re.MULTILINE)
    if not names:
        yield " ".join(path), text
    for name in names:
        yield from commands(*path, name)


class CommandTest(AdminTest):
    def nebis(self, *arguments, code=0):
        result = self.run_program(NEBIS, *arguments)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result


class CommonFlags(CommandTest):
    @classmethod
    def setUpClass(cls):
        cls.help = dict(commands())

    def test_every_subcommand_has_them(self):
        self.assertLessEqual(CALLS.keys() | WITHOUT_CONFIGURATION | SERVERS, self.help.keys())
        for name, text in self.help.items():
            flags = [] if name in WITHOUT_CONFIGURATION else ["--config", "--data", "--set"]
            for flag in flags + ([] if name in SERVERS | OWN_FORMAT else ["-o,--output", "--json"]):
                with self.subTest(name, flag=flag):
                    self.assertRegex(text, rf"(?m)^  (\S+,)?{flag}\b(?!-)")

    def run_all(self, record, *source):
        for name in sorted(self.help.keys() - WITHOUT_CONFIGURATION - SERVERS):
            with self.subTest(name, source=source):
                arguments, error = CALLS.get(name, ("", None))
                output = [] if name in OWN_FORMAT else ["-o", "json"]
                result = self.run_program(NEBIS, *f"{name} {arguments}".replace("ID", record).split(), *source, *output)
                if error:
                    self.assertIn(error, result.stderr)
                    continue
                self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
                if output:
                    self.assertIsInstance(json.loads(result.stdout), (dict, list))

    def test_every_subcommand_reads_the_files_of_a_gateway(self):
        self.start(store="sqlite")
        self.answer(504)
        self.post("k1")
        self.gateway.stop()
        (self.folder / "request.http").write_text("POST /orders HTTP/1.1\nIdempotency-Key: k1\n\n")
        (self.folder / "to.yaml").write_text((self.folder / "nebis.yaml").read_text().replace("records.db", "to.db"))
        record = json.loads(self.nebis("records", "show", "k1", "--json").stdout)["id"]
        with closing(sqlite3.connect(self.folder / "records.db")) as database:
            updated, = database.execute("SELECT max(update_time) FROM idempotent_record").fetchone()
        eventually(lambda: time.time() > updated / 1000 + 1.1, "the record to be old enough for `nebis reseal`")
        original = self.folder
        for renamed, source in [({}, []), ({"nebis.yaml": "gateway.yaml"}, ["--config", "gateway.yaml"]),
                                ({"nebis.yaml": "unused"}, ["--data", "records.db"]),
                                ({"nebis.yaml": "unused", "records.db": "nebis.db"}, [])]:
            self.folder = shutil.copytree(original, Path(self.enterContext(tempfile.TemporaryDirectory())) / "copy")
            for old, new in renamed.items():
                for file in list(self.folder.glob(old + "*")):
                    file.rename(file.with_name(file.name.replace(old, new)))
            self.run_all(record, *source)
            self.assertEqual((self.folder / "nebis.db").exists(), "records.db" in renamed)

    def test_the_wrong_folder_gets_no_database(self):
        for name in "doctor", "drain", "migrate up", "reseal", "selftest":
            for sets in [], ["--set", "table-name=orders"]:
                self.assertIn("no nebis.yaml or nebis.db", self.nebis(*name.split(), *sets, code=5).stderr)
        self.assertIn("no file typo.db", self.nebis("selftest", "--data", "typo.db", code=5).stderr)
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_since_takes_a_time(self):
        self.start_admin()
        self.post(target="/pay")
        earlier, later = (f"{datetime.now(UTC) + timedelta(hours=hours):%FT%H:%MZ}" for hours in (-1, 1))
        for name in "stats", "records list":
            eventually(lambda name=name: "pay" in self.nebis(*name.split(), "--since", earlier, "-o", "text").stdout,
                       f"the request in {name}")
        self.assertIn("future", self.nebis("stats", "--since", later, code=2).stderr)


class Selftest(CommandTest):
    def redis(self, *command):
        url = f"redis://default:admin-secret@{REDIS['address']}"
        return self.run_program("redis-cli", "-u", url, *command).stdout.split()

    def passes_quietly(self, checks):
        result = self.nebis("selftest", *PATIENT.split())
        self.assertEqual(result.stderr, f"{checks} passed, 0 failed\n")
        self.assertEqual([line.split()[-1] for line in result.stdout.splitlines()], ["ok"] * checks)

    def test_it_leaves_no_row(self):
        source = {"url": f"postgres://app:app-secret@{os.environ['NEBIS_TEST_POSTGRES']}/postgres",
                  "create_schema": True}
        self.configure(top={"service": "shop", "datasources": {"primary": source}, "lock": REDIS,
                            "key_prefix": "lock:", "canary": {"enabled": True}})
        self.passes_quietly(40)
        tables = sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'").split()
        self.assertEqual([table for table in tables if sql(f"SELECT 1 FROM {table} LIMIT 1")], ["idempotent_meta"])
        self.assertEqual(self.redis("keys", "lock:*"), [])

    def test_it_leaves_only_the_metadata_of_a_redis_store(self):
        self.configure(top={"datasources": {"primary": REDIS | STORE_USER}, "key_prefix": "store:"})
        self.passes_quietly(30)
        self.assertEqual({key.split(":")[2] for key in self.redis("keys", "store:*")}, {"buckets", "floor"})

    def test_an_interrupted_run_removes_its_record(self):
        self.configure(store="sqlite")
        self.nebis("migrate", "up")
        with closing(sqlite3.connect(self.folder / "records.db", timeout=60)) as database:
            def records():
                return database.execute("SELECT count(*) FROM idempotent_record").fetchone()[0]

            def interrupt():
                process = self.spawn([NEBIS, "selftest", *PATIENT.split()], stdout=subprocess.DEVNULL,
                                     stderr=subprocess.PIPE)
                eventually(lambda: records() or process.poll() is not None, "a record")
                process.send_signal(signal.SIGINT)
                return b"interrupted" in process.communicate()[1] and process
            self.assertEqual(eventually(interrupt, "a run that is interrupted in time").returncode, 1)
            self.assertEqual(records(), 0)


if __name__ == "__main__":
    main()
