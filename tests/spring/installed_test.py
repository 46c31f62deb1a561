#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Installs the starter, and runs a project outside the checkout on it. Usage: installed_test.py LIBNEBIS_JNI.SO"""
import contextlib
import json
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LIBRARY = Path(sys.argv.pop(1)).resolve()
BOOT_3 = re.search(r"<version>(.+)</version>", (ROOT / "bindings/java/pom.xml").read_text())[1]
BOOT_4 = "4.0.1"
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", "-Xmx384m"]
PATIENCE = 180
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def share_downloads(repository):
    """Links all of the user's local repository except io.nebis, so that the test installs nothing there."""
    shared = Path.home() / ".m2/repository"
    for group in ("org", "com", "io"):
        (shared / group).mkdir(parents=True, exist_ok=True)
    (repository / "io").mkdir(parents=True)
    for folder in [*shared.iterdir(), *(shared / "io").iterdir()]:
        if folder not in (shared / "io", shared / "io/nebis"):
            (repository / folder.relative_to(shared)).symlink_to(folder)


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
        for version in (BOOT_3, BOOT_4):
            pom = shutil.copytree(ROOT / "tests/spring/project", cls.work / version) / "pom.xml"
            pom.write_text(pom.read_text().replace("BOOT_VERSION", version))
            subprocess.run([ROOT / "tools/maven", "-f", pom, f"-Dmaven.repo.local={repository}", "package"], check=True)

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(dir=self.work))

    def command(self, version, *options):
        return [*JAVA, f"-Djava.io.tmpdir={self.folder}", *options, "-jar", self.work / version / "target/shop-1.jar"]

    @contextlib.contextmanager
    def running(self, version):
        log = self.folder / "log"
        with log.open("w") as output, \
                subprocess.Popen(self.command(version), cwd=self.folder, stdout=output, stderr=output) as process:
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

    def test_an_order_on_boot_3_is_replayed_on_boot_4_after_a_kill(self):
        with self.running(BOOT_3) as (process, url):
            status, headers, order = ask(f"{url}/orders", "book")
            self.assertEqual((status, order["item"], headers["Idempotency-Replayed"]), (200, "book", None))
            self.assertEqual(ask(f"{url}/orders", "book")[2], order)
            self.assert_is_observable(url, "replayed")
            process.kill()
        self.assertEqual(len(list(self.folder.glob("nebis-native-*"))), 1)

        with self.running(BOOT_4) as (process, url):
            status, headers, replayed = ask(f"{url}/orders", "book")
            self.assertEqual((status, replayed, headers["Idempotency-Replayed"]), (200, order, "true"))
            status, headers, _ = ask(f"{url}/orders", "pen")
            self.assertEqual((status, headers["Content-Type"]), (422, "application/problem+json"))
            self.assert_is_observable(url, "replayed")
        self.assertEqual(list(self.folder.glob("nebis-native-*")), [])

    def test_another_platform_is_pointed_to_the_gateway(self):
        result = subprocess.run(self.command(BOOT_4, "-Dos.arch=aarch64"), cwd=self.folder, capture_output=True,
                                text=True, timeout=PATIENCE, check=False)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stdout,
                         r"(?s)APPLICATION FAILED TO START.*Linux on aarch64.*Action:\s+Put the Nebis gateway")


if __name__ == "__main__":
    unittest.main()
