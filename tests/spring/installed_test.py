#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Installs the starter, and runs a project outside the checkout on it.

Usage: tools/servers run --strict postgres redis -- installed_test.py LIBNEBIS.SO NEBIS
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

from linkage import private_fields, missing_references

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
from packages.starter import share_downloads

ROOT = Path(__file__).resolve().parents[2]
LIBRARY = Path(sys.argv.pop(1)).absolute()
NEBIS = Path(sys.argv.pop(1)).resolve()
BOOT_3 = "3.5.16"
BOOT_4 = re.search(r"<version>(.+)</version>", (ROOT / "bindings/java/pom.xml").read_text())[1]
OLDEST_BOOT = "3.4.4"  # the first that reads the class files of Java 25
OLDEST_ROCKETMQ, NEWEST_ROCKETMQ = "2.2.3", "2.3.6"
# CI runs one version of each major release, and `make test-long` also the oldest ones.
VERSIONS = ((OLDEST_BOOT, BOOT_3, "4.0.11", "4.1.4", BOOT_4) if os.environ.get("NEBIS_ALL_BOOT_VERSIONS")
            else (BOOT_3, BOOT_4))
SHARDED = f"{BOOT_3}-sharded"
# Each jar's manifest must permit native access.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", "-Xmx384m",
        "--illegal-native-access=deny"]
PATIENCE = 180
DEMO_APPLICATION = """package com.example.demo;

@org.springframework.boot.autoconfigure.SpringBootApplication
public class DemoApplication {}
"""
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


def blocks(page, language):
    return re.findall(rf"(?s)```{language}\n(.*?)```", page)


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="nebis-spring-")))
        repository = cls.work / "repository"
        share_downloads(repository)
        subprocess.run([ROOT / "tools/install-spring", "--library", LIBRARY, "--repository", repository], check=True)
        for version in VERSIONS:
            cls.build_shop(version, version, "redisson" if version == BOOT_3 else "aot")
        cls.build_shop(SHARDED, BOOT_3, "sharding,aot")

    @classmethod
    def build_shop(cls, name, version, profiles):
        pom = shutil.copytree(ROOT / "tests/spring/project", cls.work / name) / "pom.xml"
        pom.write_text(pom.read_text().replace("BOOT_VERSION", version))
        cls.package(pom, f"-P{profiles}")

    @classmethod
    def package(cls, pom, *options):
        subprocess.run([ROOT / "tools/maven", "-f", pom, f"-Dmaven.repo.local={cls.work / 'repository'}", *options,
                        "package"], check=True)

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(dir=self.work))

    def command(self, version, *options):
        return [*JAVA, f"-Djava.io.tmpdir={self.folder}", *options, "-jar", self.work / version / "target/shop-1.jar"]

    @contextlib.contextmanager
    def running(self, version, profile="servers", *options):
        with self.started(self.command(version, f"-Dspring.profiles.active={profile}", *options)) as started:
            self.assertIn(f"v{version.removesuffix('-sharded')}", (self.folder / "log").read_text())
            yield started

    @contextlib.contextmanager
    def started(self, command):
        log = self.folder / "log"
        with log.open("w") as output, \
                subprocess.Popen(command, cwd=self.folder, stdout=output, stderr=output) as process:
            try:
                wait_for(lambda: re.search(r"Started \w+ in", log.read_text()) or process.poll() is not None,
                         log.read_text)
                self.assertIsNone(process.poll(), log.read_text())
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

    def test_aot_processing_keeps_the_protection_and_the_health_indicator(self):
        for version in SHARDED, BOOT_4:
            with self.subTest(version), self.running(version, "default", "-Dspring.aot.enabled=true") as (_, url):
                self.assertIn("Starting AOT-processed", (self.folder / "log").read_text())
                self.assertEqual(ask(f"{url}/orders", "book")[2], ask(f"{url}/orders", "book")[2])
                self.assert_is_observable(url, "replayed")

    def test_shardingsphere_gets_no_record(self):
        psql = ["psql", "-XAt", f"postgres://app:app-secret@{os.environ['NEBIS_TEST_POSTGRES']}/postgres", "-c"]
        subprocess.run([*psql, "CREATE TABLE orders_0 (item TEXT); CREATE TABLE orders_1 (item TEXT)"], check=True)
        with self.running(SHARDED, "sharding") as (_, url):
            status, _, order = ask(f"{url}/orders", "book")
            self.assertEqual((status, ask(f"{url}/orders", "book")[2]), (200, order))
            self.assertIn("'createOrder' commits its record after", (self.folder / "log").read_text())
        self.assertEqual(subprocess.check_output([*psql, "SELECT item FROM orders_0"], text=True), "book\n")

    def paste(self, name):
        """Writes the files that the page shows, and returns it. Its Chinese twin must show the same code and output."""
        english, chinese = ((ROOT / f"{name}{suffix}").read_text() for suffix in (".md", ".zh.md"))
        for language in "xml", "properties", "sql", "java", "console", "text":
            self.assertEqual(blocks(english, language), blocks(chinese, language))
        for file, content in re.findall(r"(?s)<!-- file: (\S+) -->\n```\w+\n(.*?)```", english):
            (self.folder / file).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / file).write_text(content)
        return english

    def maven(self, goal, exit_code=0):
        result = subprocess.run([ROOT / "tools/maven", "-f", self.folder / "pom.xml", goal,
                                 f"-Dmaven.repo.local={self.work / 'repository'}"],
                                capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, exit_code, result.stdout + result.stderr)
        return result.stdout

    def test_the_readme_finds_its_double_payment_and_its_fix_works(self):
        readme = self.paste("README")
        # Without Nebis, the tutorial's POM is that of an ordinary project with web, JDBC, H2 and tests.
        pom, = blocks((ROOT / "docs/spring/tutorial.md").read_text(), "xml")
        ordinary = re.sub(r".*io\.nebis.*\n", "", pom)
        dependencies, = blocks(readme, "xml")
        (self.folder / "pom.xml").write_text(ordinary.replace("<dependencies>\n", "<dependencies>\n" + dependencies))
        sources = self.folder / "src/main/java/com/example/demo"
        sources.mkdir(parents=True)
        (sources / "DemoApplication.java").write_text(DEMO_APPLICATION)

        self.assertRegex(self.maven("test", exit_code=1),
                         r"(?s)DOUBLED +die before commit .*charges=2.*A rollback of pay\(\) does not undo 'charges'")

        wrong, right = re.search(r"Change `(\S+)` to `(\S+)`", readme).groups()
        payments = self.folder / "src/test/java/com/example/demo/PaymentsTest.java"
        payments.write_text(payments.read_text().replace(wrong, right))
        self.assertRegex(self.maven("test"), r"(?s)Crash test passed.*outcome-unknown +charges=1")

    def test_the_tutorial_and_its_test_work_as_written_and_a_kill_does_not_pay_twice(self):
        tutorial = self.paste("docs/spring/tutorial")
        self.assertIn("Crash test passed", self.maven("package"))

        steps, after_settling = (re.findall(r"(?m)^\$ (.*)\n((?:[^$`].*\n)*)", part)
                                 for part in tutorial.split("Open the dashboard"))
        retry = next(step for step in steps if step[1] == "balance 700\n")
        wallet = [*JAVA, f"-Djava.io.tmpdir={self.folder}", *re.search(r"(?m)^java (-jar .*)", tutorial)[1].split(),
                  "--server.port=0", "--nebis.idempotent.dashboard.listen=0"]
        with self.started(wallet) as (_, url):
            self.follow(steps, url)
            port = re.search(r"dashboard is listening on http://127.0.0.1:(\d+)/", (self.folder / "log").read_text())[1]
            subprocess.run([sys.executable, "-B", ROOT / "tests/spring/tutorial_browser.py", port], check=True)
            self.follow(after_settling, url)

        # With a pipe as the bank, the kill follows the transfer at once.
        bank = self.folder / "bank.txt"
        bank.unlink()
        os.mkfifo(bank)
        payout = "curl -s localhost:8080/payouts -d cents=200 -H 'Idempotency-Key: killed'"
        with self.started(wallet) as (process, url):
            self.follow([retry], url)
            transfer = self.shell(f"{payout} >/dev/null 2>&1 & exec cat bank.txt", url)
            process.kill()
        self.assertEqual(transfer, "200\n")
        bank.unlink()
        with self.started(wallet) as (_, url):
            wait_for(lambda: "problem:outcome-unknown" in self.shell(payout, url), lambda: self.shell(payout, url))
            self.assertFalse(bank.exists(), "the bank got a second transfer")
            self.follow([retry], url)

    def shell(self, command, url):
        return subprocess.run(["sh", "-c", command.replace("localhost:8080", url)], cwd=self.folder,
                              env=os.environ | {"no_proxy": "*"}, capture_output=True, text=True, timeout=PATIENCE,
                              check=True).stdout

    def follow(self, steps, url):
        for command, expected in steps:
            self.assertEqual(self.shell(command, url), expected, command)

    def test_the_starter_uses_only_what_the_oldest_and_the_newest_boot_have(self):
        jars = list(self.work.glob("repository/io/nebis/nebis-spring-*/*/*[0-9].jar"))
        self.assertEqual(len(jars), 3)
        # RocketMQ 5.0 has ResponseCode in another package. Its constant is inlined, so it is never loaded.
        for versions, unused in ((OLDEST_BOOT, OLDEST_ROCKETMQ), {"ResponseCode"}), ((BOOT_4, NEWEST_ROCKETMQ), set()):
            with self.subTest(versions):
                self.assertEqual(missing_references(jars, *versions, self.folder), unused)

    def test_the_oldest_and_the_newest_libraries_have_the_private_fields(self):
        starter, = (self.work / "repository/io/nebis/nebis-spring-boot-starter").glob("*/*[0-9].jar")
        for versions in (OLDEST_BOOT, OLDEST_ROCKETMQ), (BOOT_4, NEWEST_ROCKETMQ):
            with self.subTest(versions):
                self.assertLessEqual({"KafkaFields.RECOVERER", "RabbitFields.PREFETCH", "RocketMqFields.RPC_HOOK",
                                      "SpringFields.TASK_DECORATOR", "SpringFields.REST_FACTORY"},
                                     set(private_fields(starter, *versions, self.folder)))

    def test_the_jar_lists_what_it_bundles(self):
        jar, = self.work.glob("repository/io/nebis/nebis-spring-boot-starter/*/*.jar")
        listed = zipfile.Path(jar, "META-INF/THIRD-PARTY.txt").read_text()
        for package in "openssl", "mariadb", "sqlite3", "yaml-cpp":
            self.assertRegex(listed, rf"\n  {package} \d")
            self.assertIn(f"debian/{package}@", zipfile.Path(jar, "META-INF/nebis/contents.cdx.json").read_text())
        self.assertTrue(zipfile.Path(jar, re.search(r"\S+/LICENSES.txt", listed)[0]).exists())

    def test_another_platform_is_pointed_to_the_gateway(self):
        result = subprocess.run(self.command(BOOT_4, "-Dos.arch=riscv64"), cwd=self.folder, capture_output=True,
                                text=True, timeout=PATIENCE, check=False)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stdout,
                         r"(?s)APPLICATION FAILED TO START.*linux-riscv64.*Action:\s+Put the Nebis gateway")


if __name__ == "__main__":
    unittest.main()
