#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Installs the starter, and runs a project outside the checkout on it.

Usage: tools/servers run postgres redis -- installed_test.py LIBNEBIS_JNI.SO NEBIS
"""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
import zipfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
from packages.starter import share_downloads

ROOT = Path(__file__).resolve().parents[2]
LIBRARY = Path(sys.argv.pop(1)).resolve()
NEBIS = Path(sys.argv.pop(1)).resolve()
BOOT_3 = re.search(r"<version>(.+)</version>", (ROOT / "bindings/java/pom.xml").read_text())[1]
BOOT_4 = "4.1.0"
# CI runs one version of each major release, and `make test-long` also the oldest ones.
VERSIONS = ("3.2.9", BOOT_3, "4.0.3", BOOT_4) if os.environ.get("NEBIS_ALL_BOOT_VERSIONS") else (BOOT_3, BOOT_4)
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", "-Xmx384m"]
PATIENCE = 180
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def wait_for(condition, explain):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(explain())
        time.sleep(0.1)
    return result


def ask(url, item=None):
    request = urllib.request.Request(url, item and json.dumps({"item": item}).encode(),
                                     {"Content-Type": "application/json", "Idempotency-Key": "order-1"})
    try:
        response = HTTP.open(request, timeout=PATIENCE)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, response.headers, json.load(response)


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="nebis-spring-")))
        repository = cls.work / "repository"
        share_downloads(repository)
        subprocess.run([ROOT / "tools/install-spring", "--library", LIBRARY, "--repository", repository], check=True)
        for version in VERSIONS:
            pom = shutil.copytree(ROOT / "tests/spring/project", cls.work / version) / "pom.xml"
            pom.write_text(pom.read_text().replace("BOOT_VERSION", version))
            profiles = ["-Predisson"] if version == BOOT_3 else []
            subprocess.run([ROOT / "tools/maven", "-f", pom, f"-Dmaven.repo.local={repository}", *profiles, "package"],
                           check=True)

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(dir=self.work))

    def command(self, version, *options):
        return [*JAVA, f"-Djava.io.tmpdir={self.folder}", *options, "-jar", self.work / version / "target/shop-1.jar"]

    @contextlib.contextmanager
    def running(self, version, profile="servers"):
        command = self.command(version, f"-Dspring.profiles.active={profile}")
        log = self.folder / "log"
        with log.open("w") as output, \
                subprocess.Popen(command, cwd=self.folder, stdout=output, stderr=output) as process:
            try:
                wait_for(lambda: "Started Shop" in log.read_text() or process.poll() is not None, log.read_text)
                self.assertIsNone(process.poll(), log.read_text())
                self.assertIn(f"v{version}", log.read_text())
                yield process, "http://127.0.0.1:" + re.search(r"started on port (\d+)", log.read_text())[1]
            finally:
                process.terminate()

    def assert_is_observable(self, url, outcome):
        self.assertEqual(ask(f"{url}/actuator/health")[2]["components"]["nebis"]["status"], "UP")
        meter = f"{url}/actuator/metrics/nebis.requests?tag=outcome:{outcome}"
        wait_for(lambda: ask(meter)[2]["measurements"][0]["value"] == 1, lambda: ask(meter))

    def purge(self) -> None:
        service = ["--config", ROOT / "tests/spring/project/src/main/resources/application.yml",
                   "--set", "spring.profiles.active=servers"]
        listed = subprocess.check_output([NEBIS, "records", "list", "--operation", "createOrder", "-o", "json",
                                          *service])
        record, = json.loads(listed)
        subprocess.run([NEBIS, "records", "purge", record["id"], "--reason", "a test", "--yes", *service], check=True)

    def test_each_version_replays_the_order_of_the_one_before_after_a_kill(self):
        order = None
        for version in VERSIONS:
            with self.subTest(version), self.running(version) as (process, url):
                order = order or ask(f"{url}/orders", "book")[2]
                status, headers, replayed = ask(f"{url}/orders", "book")
                self.assertEqual((status, replayed, headers["Idempotency-Replayed"]), (200, order, "true"))
                status, headers, _ = ask(f"{url}/orders", "pen")
                self.assertEqual((status, headers["Content-Type"]), (422, "application/problem+json"))
                self.assert_is_observable(url, "replayed")
                self.assertEqual(ask(f"{url}/batches", version)[2], 1)

                self.purge()
                wait_for(lambda url=url: not ask(f"{url}/orders", "book")[1]["Idempotency-Replayed"],
                         lambda: "still cached")
                order = ask(f"{url}/orders", "book")[2]
                self.assertEqual(order["item"], "book")
                self.assertNotEqual(order, replayed)

                log = (self.folder / "log").read_text()
                self.assertIn("'createOrder' commits its record in its transaction", log)
                self.assertIn("lock service uses spring.data.redis", log)
                self.assertIn("Nebis loaded its full library", log)
                self.assertNotIn("socketTimeout", log)
                if version != VERSIONS[-1]:
                    process.kill()
            self.assertEqual(len(list(self.folder.glob("nebis-native-*"))), int(version != VERSIONS[-1]))

    def test_records_are_in_an_embedded_h2(self):
        without_redisson = next(version for version in VERSIONS if version != BOOT_3)
        with self.running(without_redisson, "default") as (_, url):
            status, _, order = ask(f"{url}/orders", "book")
            self.assertEqual((status, ask(f"{url}/orders", "book")[2]), (200, order))
            self.assertRegex((self.folder / "log").read_text(), "uses the application's connections .* is H2")

    def test_the_jar_lists_what_it_bundles(self):
        jar, = self.work.glob("repository/io/nebis/nebis-spring-boot-starter/*/*.jar")
        listed = zipfile.Path(jar, "META-INF/THIRD-PARTY.txt").read_text()
        for package in "openssl", "mariadb", "sqlite3", "yaml-cpp":
            self.assertRegex(listed, rf"\n  {package} \d")
        self.assertTrue(zipfile.Path(jar, re.search(r"\S+/LICENSES.txt", listed)[0]).exists())

    def test_another_platform_is_pointed_to_the_gateway(self):
        result = subprocess.run(self.command(BOOT_4, "-Dos.arch=riscv64"), cwd=self.folder, capture_output=True,
                                text=True, timeout=PATIENCE, check=False)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stdout,
                         r"(?s)APPLICATION FAILED TO START.*linux-riscv64.*Action:\s+Put the Nebis gateway")


if __name__ == "__main__":
    unittest.main()
