#!/usr/bin/python3
"""Password files, `gateway --test`, and the shipped configurations.

Run it under `tools/servers run --strict postgres`.
"""
import json
import os
import pwd
import re
import shutil
import socket
import subprocess

import yaml
from admin_support import NEBIS, ROOT, AdminTest, eventually, free_port, main, route
from postgres_login import create_login, set_password

POSTGRES = os.environ["NEBIS_TEST_POSTGRES"]
SOURCE = {"url": f"postgres://nebis@{POSTGRES}/nebis", "password_file": "db-password", "create_schema": True}


def setUpModule():
    create_login()


class SecretTest(AdminTest):
    def setUp(self):
        super().setUp()
        set_password("first-secret")
        self.mount("first-secret\n")

    def mount(self, password, mode=0o440):
        file = self.folder / "next-password"
        file.write_bytes(password.encode())
        file.chmod(mode)
        file.rename(self.folder / "db-password")

    def nebis(self, *arguments, code=0):
        result = self.run_program(NEBIS, *arguments)
        self.assertEqual(result.returncode, code, result.stderr)
        return result


class PasswordFile(SecretTest):
    def check(self, code):
        return self.nebis("gateway", "--test", "--config", "nebis.yaml", code=code).stderr

    def test_any_readable_mode_works(self):
        self.configure(top={"datasources": {"primary": SOURCE}})
        for mode in 0o400, 0o440, 0o644:
            self.mount("\ufefffirst-secret\r\n", mode)
            self.assertEqual("chmod o-r" in self.check(0), mode == 0o644)
            self.nebis("migrate", "up")

    def test_it_is_found_beside_the_configuration(self):
        self.configure(top={"datasources": {"primary": SOURCE}})
        self.folder /= "elsewhere"
        self.folder.mkdir()
        self.nebis("migrate", "up", "--config", "../nebis.yaml")

    def test_the_check_fails_where_the_start_does(self):
        (self.folder / "empty").touch()
        for source, text in [(SOURCE | {"password_file": "missing"}, "No such file"),
                             (SOURCE | {"password_file": "."}, "Is a directory"),
                             (SOURCE | {"password_file": "empty"}, "is empty"),
                             (SOURCE | {"tls": True, "tls_ca_file": "missing.pem"}, "missing.pem"),
                             (SOURCE | {"tls": True}, "tls-ca-file"),
                             ({"driver": "elasticsearch", "url": f"https://127.0.0.1:{free_port()}",
                               "tls_ca_file": "absent.pem"}, "absent.pem"),
                             ({"driver": "sqlite", "path": "missing.db"}, "missing.db")]:
            with self.subTest(text):
                self.configure(top={"datasources": {"primary": source}})
                self.assertIn(text, self.check(5))
                self.nebis("gateway", "--config", "nebis.yaml", code=5)
                self.assertIn(text, self.nebis("config", "check").stderr)

    def test_the_check_warns_about_connections_that_are_not_needed(self):
        top = {"datasources": {"primary": {"driver": "sqlite", "path": "new.db", "create_schema": True},
                               "other": SOURCE | {"password_file": "missing"}},
               "lock": {"driver": "redis", "address": f"127.0.0.1:{free_port()}", "password_file": "missing"}}
        for settings, code in ({}, 0), ({"datasource_name": "other"}, 5), ({"fail_open": False}, 5):
            self.configure(top=top, routes={"orders": route(**settings)})
            self.assertEqual(self.check(code).count("cannot be read"), 2)
        self.assertFalse((self.folder / "new.db").exists())

    def test_a_password_change_is_an_outage_until_the_file_follows(self):
        self.start(top={"service": "rotation", "local_cache_millis": 0,
                        "datasources": {"primary": SOURCE}})
        first = self.assert_fresh(self.post("before"))

        def is_refused():  # repeated, because a login may have been under way
            set_password("second-secret")
            return self.post("before").status >= 500 and "the login was refused" in self.gateway.log()
        eventually(is_refused, "the reason in the log")
        set_password("second-secret")
        for key in range(20):
            response = self.post(key)
            self.assert_problem(response, 503, "unavailable")
            self.assertGreaterEqual(int(response.get("Retry-After")), 1)
        self.mount("second-secret")
        eventually(lambda: self.post(19).status == 201, "the new password")
        self.assert_replay(self.post("before"), first)
        self.assert_runs(2)
        self.assertNotIn("-secret", self.gateway.log())


class ShippedFiles(SecretTest):
    def launch_file(self, text, upstream):
        text = re.sub(r"(/run/secrets(/nebis)?|/etc/nebis)/", "", text)
        (self.folder / "nebis.yaml").write_text(re.sub(r"postgres:5432|db\.internal", POSTGRES, text))
        self.nebis("migrate", "up")
        self.launch("--config=nebis.yaml", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0", f"--upstream={upstream}",
                    "--set", "lock.driver=none", "gateway.drain-notice-millis=0", "gateway.watch-files=false")

    def test_copies_of_the_container_files_share_a_database(self):
        self.run_program("htpasswd", "-cbB", "dashboard-users", "admin", "page-secret")
        sidecar = next(yaml.safe_load_all((ROOT / "deploy/kubernetes/sidecar.yaml").read_text()))["data"]["nebis.yaml"]
        for name, text in ("billing", sidecar), ("mail", (ROOT / "deploy/docker/nebis.yaml").read_text()):
            self.launch_file(text.replace("service: shop", f"service: {name}"), self.service.url)
            self.assert_fresh(self.post("evt-1"))
            self.assertEqual([self.gateway.admin(path).status for path in ("/metrics", "/api/v1/records")], [200, 401])
        self.assert_runs(2)

    def test_the_debian_file_serves_commands_under_sudo(self):
        text = re.sub(r" +(driver|path): .*\n", "", (ROOT / "deploy/debian/nebis.yaml").read_text())
        self.launch_file(re.sub(r"# (url|password-file|service):", r"\1:", text), self.service.url)
        self.answer(504)
        self.post("lost")
        eventually(lambda: "the upstream failed after the request was sent" in self.gateway.log(), "the log line")
        self.assertNotIn("handler", self.gateway.log())
        [record] = json.loads(self.nebis("records", "find", "lost", "--json").stdout)

        user = pwd.getpwuid(os.getuid()) if os.getuid() else pwd.getpwnam("nobody")
        program = shutil.copy(NEBIS, self.folder)  # that user may not reach the build folder
        for file in self.folder, *self.folder.iterdir():
            os.chown(file, user.pw_uid, -1)
        subprocess.run([program, "records", "settle", record["id"], "--did-not-happen", "--reason=checked", "--yes"],
                       cwd=self.folder, user=user.pw_uid, env={"SUDO_USER": "on-call"}, check=True)
        [entry] = json.loads(self.nebis("records", "audit", record["id"], "--json").stdout)
        self.assertEqual(entry["actor"], f"{user.pw_name}@{socket.gethostname()} (sudo by on-call)")


if __name__ == "__main__":
    main()
