#!/usr/bin/env python3
"""Who may use the dashboard: the checks without a login, passwords, a proxy's header, roles and the sub-path."""
import os
import pty
import re
import shutil
import signal
from pathlib import Path

from admin_support import NEBIS, ROOT, AdminTest, Client, basic, eventually, free_port, main

GUIDE = (ROOT / "docs/operate/records.md").read_text()
PROBES = ("/healthz", "/livez", "/metrics")


class TokenFile(AdminTest):
    def test_a_terminal_gets_the_address_with_the_token(self):
        self.configure(store="sqlite")
        screen, terminal = pty.openpty()
        lines = self.enterContext(open(screen, errors="replace"))
        gateway = self.spawn([NEBIS, "gateway", "--config", "nebis.yaml"], stderr=terminal)
        os.close(terminal)
        link = next(line for line in lines if "dashboard on" in line)
        port, token = re.search(r"http://127.0.0.1:(\d+)/\?token=(\w{32})$", link).groups()
        self.assertEqual(Client(int(port), {"Nebis-Token": token}).get("records").status, 200)
        file = Path(Client(int(port)).get("records").json()["hint"].partition("in the file ")[2])
        self.assertTrue(any("listening on" in line for line in lines))
        gateway.terminate()
        gateway.wait()
        self.assertFalse(file.exists())

    def test_a_named_file_keeps_its_token_unless_others_can_read_it(self):
        token = self.start_admin({"token_file": "token"}).headers
        self.gateway.stop()
        self.assertEqual(self.start_admin({"token_file": "token"}).headers, token)
        self.gateway.stop()
        (self.folder / "token").chmod(0o644)
        self.start(top={"dashboard": {"token_file": "token"}})
        self.assert_logged("every user can read it")
        port = int(re.search(r"admin on http://\S+:(\d+)", self.gateway.log())[1])
        self.assert_refused(Client(port, token).get("records"), 401, "token-required", "the log says why")


class WithoutLogin(AdminTest):
    def test_the_api_needs_the_token_from_a_private_file(self):
        api = self.start_admin()
        record, token = self.unknown("pay-1"), api.headers["Nebis-Token"]
        stranger = Client(api.port)
        for other in (stranger, api.but({"Nebis-Token": token[:-1]}), api.but({"Nebis-Token": "0" * 32})):
            for response in (other.get("records"), other.get(f"records?token={token}"),
                             other.act(record, "purge", status="unknown")):
                self.assert_refused(response, 401, "token-required", "Nebis-Token")
        self.assertEqual(self.pay("pay-1").status, 409)
        self.assertEqual([stranger.send("GET", path).status for path in ("/", *PROBES)], [200] * 4)
        file = Path(stranger.get("records").json()["hint"].partition("in the file ")[2])
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        self.assert_logged(str(file))
        self.assertNotIn(token, self.gateway.log())

    def test_host_is_checked_except_for_probes(self):
        api = self.start_admin({"hosts": ["ops.test"]})
        for host in ("localhost", "LOCALHOST:1", "127.0.0.2:80", "[::1]:9", "ops.test:8443"):
            self.assertEqual(api.but({"Host": host}).read("session")["role"], "operator")
        for host in ("other.test", "127.0.0.1.other.test", "localhost.other.test", "xops.test", "0.0.0.0", "[::]"):
            other = api.but({"Host": host})
            self.assert_refused(other.get("records"), 403, "forbidden", "dashboard.hosts")
            self.assertEqual([other.send("GET", path).status for path in ("/", *PROBES)], [403, 200, 200, 200])

    def test_other_origins_are_refused_even_if_the_shop_allows_them(self):
        api = self.start_admin(top={"http": {"cors": {"allowed_origins": ["*"]}}})
        record = self.unknown("pay-1")
        for headers in [{"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}, {"Origin": "null"},
                        {"Origin": "http://other.test"}, {"Origin": "http://127.0.0.1:1"}]:
            self.assert_refused(api.but(headers).act(record, "purge", status="unknown"), 403, "forbidden", "origin")
            self.assert_refused(api.but(headers).get("records"), 403, "forbidden", "origin")
        link = api.but({"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"})
        self.assertEqual((link.send("GET", "/").status, link.act(record, "purge", status="unknown").status), (200, 403))
        self.assert_refused(api.but({"Content-Type": "text/plain"}).act(record, "purge", status="unknown"), 415,
                            "invalid")
        for headers in [{"Sec-Fetch-Site": "same-origin"}, {"Origin": f"http://127.0.0.1:{api.port}"},
                        {"Content-Type": "Application/JSON; charset=utf-8"}]:
            self.assert_result(api.but(headers).act(record, "purge", status="unknown", dry_run=True))

    def test_bodies_are_hidden(self):
        api = self.start_admin(top={"store_request": True})
        self.answer(201, b"card-4242", {"Location": "/cards/card-4242"})
        self.pay("pay-1", b'{"card": "card-4242"}')
        record = api.find("pay-1")
        self.assert_refused(api.get(f"records/{record['id']}?bodies=true"), 403, "forbidden", "show-bodies")
        for response in (api.get("records"), api.get(f"records/{record['id']}"),
                         api.act(record, "purge", status="fail"),
                         api.act(record, "purge", status="success", dry_run=True)):
            self.assertIn(record["id"].encode(), response.body)
            self.assertNotIn(b"card-4242", response.body)

    def test_security_headers_and_caching(self):
        api = self.start_admin()
        page = api.send("GET", "/")
        for response in (page, api.get("records"), api.get("records?limit=0"),
                         api.but({"Host": "a.test"}).get("status")):
            self.assertRegex(response.get("Content-Security-Policy"), "^default-src 'none';.*frame-ancestors 'none'$")
            self.assertNotIn("unsafe", response.get("Content-Security-Policy"))
            self.assertEqual(response.get("X-Content-Type-Options"), "nosniff")
            self.assertEqual(response.get("Cache-Control"), "private, no-cache" if response is page else "no-store")
        self.assertEqual(api.but({"If-None-Match": "W/" + page.get("ETag")}).send("GET", "/").status, 304)

    def test_gateway_on_all_interfaces_serves_only_its_probes(self):
        api = self.start_admin(admin="0.0.0.0:0")
        self.assertEqual([api.but({"Host": "pod.test"}).send("GET", path).status for path in PROBES], [200] * 3)
        for response in (api.get("records"), api.send("GET", "/"), api.post("records/search", {"text": "k"})):
            self.assert_refused(response, 403, "forbidden", "dashboard.password-file")
        self.assertEqual(eventually(lambda: self.gateway.log().count("the dashboard is off"), "the log line"), 1)
        self.assertNotIn("dashboard on", self.gateway.log())

    def test_gateway_can_turn_it_off(self):
        api = self.start_admin({"enabled": False})
        self.assert_refused(api.get("records"), 404, "disabled")
        self.assertEqual(api.send("GET", "/metrics").status, 200)

    def test_unsafe_or_wrong_settings_are_refused(self):
        self.htpasswd("ada", "secret")
        good = (self.folder / "users").read_text()
        for name, text in {"empty": "# nobody\n", "plain": good + "bob:hunter2\n", "twice": good * 2, "cut": good[:-5],
                           "sha": "bob:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=\n", "bare": "hunter2\n"}.items():
            (self.folder / name).write_text(text)
        for settings, text in [
                ({"listen": ":0"}, "only on loopback"), ({"listen": "nowhere"}, "host:port"),
                ({"operators": ["ada"]}, "needs a login"), ({"user_header": "X-User"}, "trusted-proxies"),
                ({"trusted_proxies": ["proxy"]}, "not an address"),
                               ({"hosts": ["https://ops.test"]}, "not a host name"),
                ({"base_path": "/a/../b"}, "not a plain path"), ({"base_path": "/livez"}, "base-path"),
                ({"password_file": "users", "show_bodies": True}, "body-readers"),
                ({"password_file": "users", "operators": ["group:sre"]}, "groups-header"),
                ({"password_file": "users", "user_header": "X-User"}, "one login"),
                *(({"password_file": name}, text) for name, text in [
                    ("missing", "cannot read"), (".", "cannot read"), ("empty", "no user"), ("plain", "plain:2"),
                    ("twice", "twice:2"), ("cut", "cut:1"), ("sha", "htpasswd -B"), ("bare", "NAME:HASH")])]:
            with self.subTest(settings):
                self.configure({"dashboard": {"listen": "127.0.0.1:0", **settings}})
                result = self.run_program(NEBIS, "dashboard")
                self.assertEqual(result.returncode, 5, result.stderr)
                self.assertIn(text, result.stderr)
                self.assertNotIn("hunter2", result.stderr)


class Passwords(AdminTest):
    def start_with_users(self, **dashboard):
        for user in ("ada", "bob", "eve"):
            self.htpasswd(user, user + "-secret", "-B")
        api = self.start_admin({"password_file": "users", **dashboard})
        return [api.but(basic(user, user + "-secret")) for user in ("ada", "bob", "eve")]

    def test_roles_and_bodies(self):
        ada, bob, eve = self.start_with_users(operators=["ada"], viewers=["bob"], body_readers=["bob", "eve"])
        for response in (self.api.get("records"), self.api.send("GET", "/"), self.api.get("openapi.json"),
                         *(self.api.but({"Authorization": text}).get("records")
                           for text in ("Basic", "Basic !", "Bearer x"))):
            self.assertEqual((response.status, response.get("WWW-Authenticate")[:5]), (401, "Basic"))
        self.assertEqual([self.api.send("GET", path).status for path in PROBES], [200] * 3)
        self.assert_refused(eve.get("records"), 403, "forbidden", "no role")
        self.assertRegex(eve.send("GET", "/", headers={"Accept": "text/html,*/*"}).body.decode(),
                         "(?s)^Nebis cannot show this page: eve has no role.*dashboard.viewers")
        record = self.unknown("pay-1", api=bob)
        for action, members in (("settle", {"outcome": "happened"}), ("purge", {"status": "unknown"}), ("ask", {})):
            self.assert_refused(bob.act(record, action, **members), 403, "forbidden", "viewer")
        self.assert_result(ada.but({"Host": "ops.test"}).act(record, "settle", outcome="happened", body="paid"))
        self.assertEqual([entry["actor"] for entry in bob.read("audit")["entries"]], ["ada"])
        self.assert_refused(ada.get(f"records/{record['id']}?bodies=true"), 403, "forbidden", "body-readers")
        self.assertEqual(bob.read(f"records/{record['id']}?bodies=true")["response"]["body"], "paid")
        eventually(lambda: "bob at 127.0.0.1" in self.gateway.log(), "the log of who saw the bodies")
        self.assertEqual([[client.read("session")[name] for name in ("user", "role", "bodies", "login")]
                          for client in (ada, bob)],
                         [["ada", "operator", False, "password"], ["bob", "viewer", True, "password"]])

    def test_files_as_htpasswd_and_editors_write_them(self):
        users = {"default": ("x", []), "long": ("pass:word " * 4, ["-m"]), "李雷": ("密码>>>???", ["-B"]),
                 "sha256": ("two", ["-2"]), "sha512": ("five", ["-5"])}
        for user, (password, options) in users.items():
            self.htpasswd(user, password, *options)
        file = self.folder / "users"
        file.write_bytes(b"\xef\xbb\xbf# the team\r\n\r\n" + file.read_bytes().replace(b"\n",
                                                                                       b" \r\n").rstrip() + b":on call")
        api = self.start_admin({"password_file": "users"})
        for user, (password, _) in users.items():
            self.assertEqual(api.but(basic(user, password)).read("session")["user"], user)
            for name, wrong in ((user, password + "x"), (user, password + "\0"), (user, ""), ("nobody", password)):
                self.assert_refused(api.but(basic(name, wrong)).get("session"), 401, "login-failed")

    def test_changes_to_the_file_apply_at_once_and_roles_after_sighup(self):
        ada, bob, _ = self.start_with_users()
        self.assertEqual([client.read("session")["role"] for client in (ada, bob)], ["viewer"] * 2)
        self.htpasswd("bob", "changed")
        self.assert_refused(bob.get("session"), 401, "login-failed")
        command = self.start_dashboard().but(ada.headers)
        file = self.folder / "nebis.yaml"
        file.write_text(file.read_text().replace('"password-file"', '"operators": ["ada"], "password-file"'))
        self.assertTrue(self.gateway.reload())
        self.dashboard.send_signal(signal.SIGHUP)
        self.assertEqual(ada.read("session")["role"], "operator")
        eventually(lambda: command.read("session")["role"] == "operator", "the reload")
        (self.folder / "users").unlink()
        self.assertFalse(self.gateway.reload())
        self.assert_refused(ada.get("session"), 503, "misconfigured")

    def test_failed_logins_are_limited_for_each_client(self):
        ada, bob, _ = self.start_with_users(trusted_proxies=["127.0.0.1"])
        for _ in range(12):
            self.assertEqual(self.api.but(basic("ada", "outdated")).get("session").status, 401)
        self.assertEqual(ada.get("session").status, 200)
        # Only a trusted proxy can name the client.
        guesses = [self.api.but(basic("ada", f"guess-{n}") | {"X-Forwarded-For": f"10.0.0.{n}"}, "127.0.0.2")
                   for n in range(11)]
        self.assertEqual([guess.get("session").status for guess in guesses], [401] * 10 + [429])
        limited = ada.but({"X-Forwarded-For": "10.0.0.1, 127.0.0.2"}).get("session")
        self.assert_refused(limited, 429, "too-many-logins")
        self.assertIn(int(limited.get("Retry-After")), range(1, 61))
        self.assertEqual((ada.get("session").status, bob.but(source="127.0.0.2").get("session").status), (200, 200))
        names = [self.api.but(basic(f"user-{n}", "guess"), "127.0.0.3").get("session").status for n in range(51)]
        self.assertEqual(names, [401] * 50 + [429])
        eventually(lambda: "from 127.0.0.3" in self.gateway.log(), "the log of failed logins")
        self.assertNotRegex(self.gateway.log(), "guess|secret|user-1")


class Proxy(AdminTest):
    def test_header_is_believed_only_from_a_listed_address(self):
        api = self.start_admin({"user_header": "X-User", "groups_header": "X-Groups", "trusted_proxies": ["127.0.0.1"],
                                "operators": ["group:sre"]})
        ada = api.but({"X-User": "ada", "X-Groups": "dev, sre", "X-Forwarded-For": "10.9.9.9, 10.0.0.7"})
        self.assert_refused(ada.but({"X-Forwarded-For": "127.0.0.1"}, "127.0.0.2").get("records"), 403, "forbidden",
                            "trusted")
        self.assertEqual(ada.but({":peer": "127.0.0.1"}, "127.0.0.2").get("records").status, 400)
        self.assert_refused(api.get("records"), 401, "unauthenticated", "X-User")
        self.assert_refused(ada.but({"x-user": "bob"}).get("records"), 400, "invalid", "twice")
        for headers in ({"X-User": "bob", "X-Groups": "sre2"}, {"X-User": "group:sre"}):
            self.assertEqual(api.but(headers).read("session")["role"], "viewer")
        self.assert_result(ada.act(self.unknown("pay-1", api=ada), "settle", outcome="happened"))
        [entry] = ada.read("audit")["entries"]
        self.assertEqual((entry["actor"], entry["source"]), ("ada", "api 10.0.0.7"))

    def test_base_path(self):
        for written in ("/ops/nebis", "ops/nebis/"):
            api = self.start_admin({"base_path": written})
            self.assert_logged(f"dashboard on http://127.0.0.1:{api.port}/ops/nebis/\n")
            self.assertEqual([api.send("GET", path).get("Location") for path in ("/", "/ops/nebis")],
                             ["./ops/nebis/", "./nebis/"])
            page = api.send("GET", "/ops/nebis/")
            self.assertEqual(page.status, 200)
            for path in ["api/v1/records", *re.findall(r'(?:src|href)="([\w./-]+)"', page.body.decode())]:
                self.assertEqual([api.send("GET", base + path).status for base in ("/ops/nebis/", "/")], [200, 404],
                                 path)
            self.assertEqual([api.send("GET", path).status for path in PROBES], [200] * 3)

    def test_configurations_of_the_guide(self):
        self.htpasswd("ada", "secret", "-B")
        [passwords, header] = [text.replace("/etc/nebis/users", "users")
                               for text in re.findall("```yaml\n(nebis:.*?)```", GUIDE, re.DOTALL)]
        [setting] = re.findall(r"`(canary\.[^`]+)`", (ROOT / "docs/operate/deploy.md").read_text())
        canary = f"nebis:\n  idempotent:\n    {setting}\n"
        self.start_admin()
        for text, headers in ((header, {"X-Forwarded-User": "ada", "X-Forwarded-Groups": "sre"}), (canary, {}),
                              (passwords, basic("ada", "secret"))):
            (self.folder / "guide.yaml").write_text(text)
            api = self.start_dashboard("--config", "guide.yaml", "--data", "records.db").but(headers)
            self.assertEqual(api.read("session")["role"], "operator")

        [location] = re.findall("```nginx\n(.*?)```", GUIDE, re.DOTALL)
        front = Client(free_port(), api.headers, "/nebis")
        paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(
            f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {paths} "
            f"server {{ listen 127.0.0.1:{front.port}; {location.replace('8081', str(api.port))} }} }}")
        nginx = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin") or "nginx"
        self.spawn([nginx, "-p", self.folder, "-c", "nginx.conf", "-e", "nginx.log"])
        self.wait_for_port(front.port)
        self.assertEqual(front.send("GET", "/nebis/").status, 200)
        browser = front.but({"Origin": f"http://127.0.0.1:{front.port}"}, "127.0.0.2")
        self.assert_result(browser.act(self.unknown("pay-1"), "settle", outcome="happened"))
        self.assertEqual(front.read("audit")["entries"][0]["source"], "api 127.0.0.2")


if __name__ == "__main__":
    main()
