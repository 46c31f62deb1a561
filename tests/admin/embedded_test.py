#!/usr/bin/env python3
"""Runs the tests of the admin API against a Spring application that embeds the dashboard.

Usage: tools/servers run --strict SERVER -- embedded_test.py NEBIS LIBRARY [-k NAME]

SERVER is postgres or mysql. A gateway on the same database makes the records. With the portable library, the
application uses its own connections; otherwise the native driver.
"""
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
import uuid
from pathlib import Path

import access_test
import api_test
import bulk_api_test
from admin_support import ROOT, AdminTest, Client, basic, eventually, main
from support import ENVIRONMENT, dashed

LIBRARY = Path(sys.argv.pop(2)).resolve()
PORTABLE = LIBRARY.parent.parent.name == "portable"
POSTGRES = "NEBIS_TEST_POSTGRES" in os.environ
ADDRESS = os.environ["NEBIS_TEST_POSTGRES" if POSTGRES else "NEBIS_TEST_MYSQL"]
TARGET = ROOT / "examples/spring/operator/target"
START_SECONDS = 180  # the first start loads all classes, and has a minute for its store


def create_database():
    name = "embedded_" + uuid.uuid4().hex
    if POSTGRES:
        command = ["psql", "-Xq", f"postgres://admin@{ADDRESS}/postgres", "-c", f"CREATE DATABASE {name} OWNER app"]
    else:
        command = ["mariadb", "--no-defaults", "-h127.0.0.1", "-P" + ADDRESS.split(":")[1], "-uadmin", "--ssl", "-e",
                   f"CREATE DATABASE {name}; GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, ALTER ON {name}.* TO app"]
    subprocess.run(command, env=ENVIRONMENT | dict.fromkeys(("PGPASSWORD", "MYSQL_PWD"), "admin-secret"), check=True)
    return name


class Host:
    """One JVM, which runs the application of each test in turn."""

    def start(self):
        folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="nebis-embedded-")))
        self.file, self.offset = folder / "log", 0
        classes = f"{TARGET}/test-classes:{(TARGET / 'classpath.txt').read_text()}"
        with self.file.open("wb") as log:
            self.process = unittest.enterModuleContext(subprocess.Popen(
                ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx384m",
                 "--enable-native-access=ALL-UNNAMED", f"-Dnebis.library.path={LIBRARY}",
                 "-cp", classes, "io.nebis.example.operator.DashboardHost"],
                cwd=folder, env=ENVIRONMENT, stdin=subprocess.PIPE, stdout=log, stderr=log, text=True))

    def log(self):
        return self.file.read_bytes()[self.offset:].decode(errors="replace")

    def run(self, properties=None):
        """Replaces the application, and returns whether one is running."""
        self.offset = self.file.stat().st_size
        print(json.dumps(properties) if properties else "", file=self.process.stdin, flush=True)

        def answer():
            assert self.process.poll() is None, self.log()
            return re.search("host: (started|stopped)", self.log())
        return eventually(answer, "the application", START_SECONDS)[1] == "started"


HOST = Host()


def setUpModule():
    HOST.start()


class Embedded(AdminTest):
    def setUp(self):
        self.database = create_database()
        self.addCleanup(HOST.run)
        super().setUp()

    def start_application(self, dashboard, top):
        dashboard = {"embedded": True, "listen": "127.0.0.1:0"} | dashed(dashboard)
        if "password-file" in dashboard:
            dashboard["password-file"] = str(self.folder / dashboard["password-file"])
        return HOST.run({
            "spring.datasource": {"url": f"jdbc:{'postgresql' if POSTGRES else 'mysql'}://{ADDRESS}/{self.database}",
                                  "username": "app", "password": "app-secret", "hikari.minimum-idle": 1},
            "nebis.connections": "application" if PORTABLE else "native",
            "nebis.idempotent": {"datasources.primary.create-schema": True,
                                 "limits.start-timeout-millis": "60s", "dashboard": dashboard, **dashed(top)}})

    def start_admin(self, dashboard=None, top=None, pay=None, more_routes=None, **gateway):
        url = f"{'postgres' if POSTGRES else 'mysql'}://app:app-secret@{ADDRESS}/{self.database}"
        # The gateway would remember a response that another process has purged.
        store = {"datasources": {"primary": {"url": url, "create_schema": True}}, "local_cache_millis": 0}
        super().start_admin(None, store | (top or {}), pay, more_routes, **gateway)
        self.assertTrue(self.start_application(dashboard or {}, top or {}), HOST.log())
        of_gateway = self.gateway.log
        self.gateway.log = lambda: of_gateway() + HOST.log().replace("is listening on", "on")
        page = re.search(r"dashboard is listening on http://127.0.0.1:(\d+)(\S*)/", HOST.log())
        self.api = Client.with_token(int(page[1]), page[2])
        return self.api

    def start_dashboard(self, *_):
        return self.api

    def htpasswd(self, user, password, *options):
        super().htpasswd(user, password, *(["-m"] if PORTABLE else options))


class Settle(Embedded, api_test.Settle):
    test_dashboard_command_settles_for_a_running_gateway = None  # it tests `nebis dashboard`


class Read(Embedded, api_test.Read):
    # It opens an SQLite file with `nebis dashboard`.
    test_database_of_an_earlier_release_is_listed_and_can_be_migrated_while_it_is_served = None


class Causes(Embedded, api_test.Causes):
    pass


class Bulk(Embedded, bulk_api_test.Bulk):
    test_a_job_reports_a_failing_store = None  # it changes an SQLite file


class WithoutLogin(Embedded, access_test.WithoutLogin):
    # An application refuses to start instead, which the test of unsafe settings shows.
    test_gateway_on_all_interfaces_serves_only_its_probes = None

    def run_program(self, *command):
        """Starts the application in place of `nebis dashboard`, with the same settings and exit code."""
        self.assertEqual(command[1:], ("dashboard",))
        dashboard = json.loads((self.folder / "nebis.yaml").read_text())["nebis"]["idempotent"]["dashboard"]
        code = 0 if self.start_application(dashboard, {}) else 5
        return subprocess.CompletedProcess(command, code, "", HOST.log().partition("APPLICATION FAILED TO START")[2])

    def test_a_large_body_is_refused_before_it_arrives(self):
        api = self.start_admin()
        with api.begin("POST", "/api/v1/records/list", None, {"Content-Length": str(2**31)}) as connection:
            self.assert_refused(connection.response("POST"), 413, "invalid", "1 MiB")
        self.assertEqual(api.but({"X-Long": "x" * 20_000}).get("session").status, 431)
        self.assertEqual(api.get("records?operation=" + "x" * 9_000).status, 414)


class Passwords(Embedded, access_test.Passwords):
    # An application reads its roles once. The next test has the rest.
    test_changes_to_the_file_apply_at_once_and_roles_after_sighup = None

    def test_changes_to_the_file_apply_at_once(self):
        ada, bob, _ = self.start_with_users()
        self.htpasswd("bob", "changed")
        self.assert_refused(bob.get("session"), 401, "login-failed")
        self.assertEqual(self.api.but(basic("bob", "changed")).read("session")["user"], "bob")
        (self.folder / "users").unlink()
        self.assert_refused(ada.get("session"), 503, "misconfigured")

    def test_bcrypt_needs_the_full_library(self):
        AdminTest.htpasswd(self, "ada", "secret", "-B")
        self.assertEqual(self.start_application({"password_file": "users"}, {}), not PORTABLE)
        self.assertEqual("htpasswd -m" in HOST.log(), PORTABLE)


class Proxy(Embedded, access_test.Proxy):
    test_configurations_of_the_guide = None  # it passes files to `nebis dashboard`


if __name__ == "__main__":
    main()
