#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the application that tools/test-platforms built on a JVM that needs the portable library.

With --database, under tools/servers, it shares the database and Redis with an instance on the native drivers.
Otherwise it runs alone on an H2 file, and this script needs only Python and Java, on any system.
"""
import argparse
import json
import os
import re
import subprocess
import tempfile
import time
import unittest
import urllib.error
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

# These options only save CPU time, which an emulator multiplies.
JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xms256m", "-Xmx256m",
       "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
       "-Dspring.backgroundpreinitializer.ignore=true"]
TEMP = "temp földer"
PATIENCE = 1200  # for a start under QEMU on a busy machine
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Reply(NamedTuple):
    status: int
    body: object
    replayed: bool

    def replay(self):
        return Reply(200, self.body, True)


def wait_for(condition, explain, seconds=120):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, explain()
        time.sleep(0.3)
    return result


def connection_properties():
    if not OPTIONS.database:
        return ["--spring.datasource.url=jdbc:h2:./wallet;DB_CLOSE_ON_EXIT=FALSE"]
    url = {"postgres": "postgresql://{}/postgres", "mariadb": "mariadb://{}/app"}[OPTIONS.database]
    return ["--spring.datasource.url=jdbc:" + url.format(os.environ[f"NEBIS_TEST_{OPTIONS.database.upper()}"]),
            "--spring.datasource.username=app", "--spring.datasource.password=app-secret",
            f"--spring.data.redis.url=redis://nebis-lock:lock-secret@{os.environ['NEBIS_TEST_REDIS']}"]


def redis(*command):
    url = f"redis://default:admin-secret@{os.environ['NEBIS_TEST_REDIS']}"
    return subprocess.check_output(["redis-cli", "--no-auth-warning", "-u", url, *command]).strip()


class Instance:
    def __init__(self, name, java, work):
        self.java, self.name, self.starts = java, name, 0
        self.folder = work / name
        (self.folder / TEMP).mkdir(parents=True)

    def start(self):
        self.starts += 1
        self.log_file = OPTIONS.built / f"{OPTIONS.target}-{self.name}-{self.starts}.log"
        command = [*self.java, *JVM, f"-Djava.io.tmpdir={self.folder / TEMP}", "-jar", OPTIONS.built / "wallet.jar",
                   "--nebis.idempotent.limits.start-timeout-millis=10m", *connection_properties()]
        with self.log_file.open("w") as log:
            self.process = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        unittest.addModuleCleanup(self.kill)
        wait_for(lambda: "Started Wallet" in self.log() or self.process.poll() is not None, self.log, PATIENCE)
        assert self.process.poll() is None, self.log()
        self.url = "http://127.0.0.1:" + re.search(r"started on port (\d+)", self.log())[1]
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()

    def log(self):
        return self.log_file.read_text(errors="replace")

    def libraries(self):
        return set((self.folder / TEMP).glob("nebis-native-*/*nebis*"))

    def post(self, path, login, order="订单-1", cents=10):
        """Retries as docs/keys.md says."""
        request = urllib.request.Request(self.url + path, json.dumps({"order": order, "cents": cents}).encode(),
                                         {"Content-Type": "application/json", "Login": login})

        def send():
            try:
                response = HTTP.open(request, timeout=PATIENCE)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                reply = Reply(response.status, json.load(response), "Idempotency-Replayed" in response.headers)
            return None if reply.status == 503 or "in-progress" in str(reply.body) else reply

        return wait_for(send, self.log)


class Application(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        work = tempfile.TemporaryDirectory(prefix="nebis-wallet-", ignore_cleanup_errors=True)
        unittest.addModuleCleanup(work.cleanup)
        cls.app = Instance("portable", OPTIONS.java, Path(work.name)).start()
        cls.peer = Instance("native", ["java"], Path(work.name)).start() if OPTIONS.database else cls.app

    def user(self, cents=100):
        login = str(uuid.uuid4())
        self.peer.post("/top-up", login, cents=cents)
        return login

    def balance(self, login):
        return self.peer.post("/top-up", login, cents=0).body

    def test_the_log_names_the_library(self):
        self.assertIn(f"its portable library for {OPTIONS.target}", self.app.log())
        self.assertIn("the application's connections", self.app.log())

    def test_two_users_with_one_key(self):
        receipts = {login: self.app.post("/pay", login) for login in (self.user(), self.user())}
        for login, first in receipts.items():
            self.assertEqual((first.body["login"], first.body["order"], first.replayed), (login, "订单-1", False))
            self.assertEqual(self.app.post("/pay", login), first.replay())
            self.assertEqual(self.app.post("/pay", login, cents=11).status, 422)
            self.assertEqual(self.balance(login), 90)

    def test_concurrent_duplicates_run_once(self):
        login = self.user()
        with ThreadPoolExecutor(8) as threads:
            for order, path in enumerate(["/pay", "/charge"] * 4):
                calls = [threads.submit(instance.post, path, login, str(order))
                         for instance in [self.app] * 6 + [self.peer] * 2]
                self.assertEqual(len({call.result().body["id"] for call in calls}), 1)
        self.assertEqual(self.balance(login), 20)

    def test_a_business_error_frees_the_key(self):
        login = self.user(cents=5)
        self.assertEqual(self.app.post("/pay", login).status, 402)
        self.app.post("/top-up", login, cents=20)
        paid = self.app.post("/pay", login)
        self.assertEqual(self.peer.post("/pay", login), paid.replay())
        self.assertEqual(self.balance(login), 15)

    def test_an_unknown_outcome_blocks_the_key(self):
        login = self.user()
        self.assertEqual(self.app.post("/charge", login, "lost").status, 500)
        for instance in self.app, self.peer:
            self.assertIn("outcome-unknown", str(instance.post("/charge", login, "lost").body))
        self.assertEqual(self.balance(login), 90)

    def test_a_mono_runs_once(self):
        login = self.user()
        first = self.app.post("/voucher", login)
        self.assertEqual(first.status, 200)
        self.assertEqual([self.app.post("/voucher", login), self.peer.post("/voucher", login)], [first, first])

    def test_when_killed_it_keeps_records_and_deletes_the_old_library(self):
        login = self.user()
        first = self.app.post("/pay", login)
        old = self.app.libraries()  # on Windows, also those of other JVMs that have ended
        self.assertTrue(old)
        self.app.kill()
        if OPTIONS.database:
            redis("flushall")
        self.app.start()
        self.assertEqual(self.app.post("/pay", login), first.replay())
        self.assertEqual(self.balance(login), 90)
        self.assertEqual([library for library in old if library.parent.exists()], [])

    def deploy_three_times(self, *options):
        result = subprocess.run([*OPTIONS.java, *JVM, f"-Duser.home={self.app.folder}", *options, "-cp", OPTIONS.built,
                                 "ClassLoaders", OPTIONS.built / "starter.jar"], cwd=self.app.folder, check=False,
                                stdin=subprocess.DEVNULL, capture_output=True, errors="replace", timeout=PATIENCE)
        self.assertEqual((result.returncode, result.stdout.count('"ready":true')), (0, 3), result)

    def test_class_loaders_with_a_chinese_temp_folder(self):
        self.deploy_three_times()

    def test_other_jvms_leave_a_library_in_use(self):
        library, = self.app.libraries()
        with ThreadPoolExecutor(2) as threads:
            list(threads.map(self.deploy_three_times, [f"-Dnebis.library.extract-to={TEMP}"] * 2))
        self.assertTrue(library.exists())


class MixedFleet(Application):
    def test_the_peer_keeps_the_native_drivers(self):
        self.assertIn("its full library", self.peer.log())
        self.assertIn("with the native driver", self.peer.log())

    def test_each_instance_replays_the_records_of_the_other(self):
        for writer, reader in (self.app, self.peer), (self.peer, self.app):
            for path in "/pay", "/charge":
                login = self.user()
                first = writer.post(path, login)
                redis("flushall")
                self.assertEqual(reader.post(path, login), first.replay())
                self.assertEqual(self.balance(login), 90)

    def test_responses_are_cached_in_redis(self):
        def caches():
            receipt = self.app.post("/charge", self.user()).body["id"].encode()
            return any(receipt in redis("get", key) for key in redis("keys", "idempotent:record:*").splitlines())

        redis("flushall")
        wait_for(caches, self.app.log)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("built", type=lambda name: Path(name).resolve(), help="the folder with wallet.jar")
    parser.add_argument("target", help="the platform whose library the JVM must load")
    parser.add_argument("--database", choices=["postgres", "mariadb"])
    parser.add_argument("java", nargs="+", help="the command that starts the JVM")
    OPTIONS = parser.parse_args()
    unittest.main(argv=[parser.prog, "-v", "MixedFleet" if OPTIONS.database else "Application"])
