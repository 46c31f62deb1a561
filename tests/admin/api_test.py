#!/usr/bin/env python3
"""Listing, settling and purging records through the admin API of a gateway on SQLite."""
import json
import re
import shlex
import shutil
from concurrent.futures import ThreadPoolExecutor

from admin_support import NEBIS, ROOT, AdminTest, eventually, main, route


class Settle(AdminTest):
    def setUp(self):
        super().setUp()
        self.start_admin()
        self.record = self.unknown("pay-1")

    def test_retry_gets_the_settled_response(self):
        self.assert_problem(self.pay("pay-1"), 409, "outcome-unknown")
        self.assertEqual([one["id"] for one in self.api.read("records?status=unknown")["records"]], [self.record["id"]])
        body = b'{"version": %d, "reason": "bank says", "outcome": "happened", "status": 201, "body": {"sum": 19.90}}'
        settled = self.assert_result(self.api.post(f"records/{self.record['id']}/settle",
                                                   body % self.record["version"]))
        self.assertEqual(settled["status"], "success")
        retry = self.pay("pay-1")
        self.assertEqual((retry.status, retry.body, retry.get("Content-Type"), retry.get("Idempotency-Replayed")),
                         (201, b'{"sum": 19.90}', "application/json", "true"))
        self.assert_runs(1)
        [entry] = self.api.read(f"audit?record={self.record['id']}")["entries"]
        self.assertEqual([entry[name] for name in ("actor", "source", "action", "reason", "result")],
                         ["anonymous", "api 127.0.0.1", "happened", "bank says", "done"])

    def test_refusal_is_replayed_and_is_no_success(self):
        self.assert_refused(self.api.act(self.record, "settle", outcome="refused", status=200), 400, "invalid", "400")
        for selection in [self.record["id"]], ["--all"]:
            result = self.run_program(NEBIS, "records", "settle", *selection, "--refused", "--status", "302",
                                      "--reason", "checked", "--yes")
            self.assertIn("a refusal cannot have the status 302", result.stdout + result.stderr)
        self.assert_result(self.api.act(self.record, "settle", outcome="refused", body="declined"))
        retry = self.pay("pay-1")
        self.assertEqual((retry.status, retry.problem, retry.json()["detail"]), (422, "rejected", "declined"))

    def test_retry_runs_after_did_not_happen_and_after_a_purge(self):
        self.assert_result(self.api.act(self.record, "settle", outcome="did-not-happen"))
        self.assert_replay(*reversed([self.assert_fresh(self.pay("pay-1")), self.pay("pay-1")]))
        self.assert_refused(self.api.act(self.record, "purge", status="unknown"), 409, "stale")
        self.assertIsNone(self.assert_result(self.api.act(self.api.find("pay-1"), "purge", status="success")))
        self.assert_refused(self.api.get("records/" + self.record["id"]), 404, "record-not-found")
        self.assert_fresh(self.pay("pay-1"))
        self.assert_runs(3)

    def test_one_of_several_operators_wins_and_the_others_see_what_changed(self):
        def settle(number):
            return self.api.act(self.record, "settle", outcome="happened", body=f"by {number}", reason=f"by {number}")
        with ThreadPoolExecutor(6) as pool:
            statuses = [response.status for response in pool.map(settle, range(6))]
        self.assertEqual(sorted(statuses), [200] + [409] * 5)
        winner = f"by {statuses.index(200)}"
        self.assertEqual(self.pay("pay-1").body.decode(), winner)
        stale = settle(7).json()
        self.assertEqual((stale["code"], stale["record"]["status"], stale["last_action"]["reason"]),
                         ("stale", "success", winner))

    def test_only_an_operators_response_can_be_corrected(self):
        self.assert_result(self.api.act(self.record, "settle", outcome="happened", body="first"))
        path = "records/" + self.record["id"]
        for outcome in ("refused", "did-not-happen"):
            self.assert_refused(self.api.act(self.record, "settle", outcome=outcome, corrects="success"), 400,
                                "invalid", "same outcome")
        self.assertTrue(self.api.read(path)["correctable"])
        self.assert_result(self.api.act(self.record, "settle", outcome="happened", body="second", corrects="success"))
        self.assert_refused(self.api.act(self.record, "settle", outcome="happened", corrects="success"), 409, "stale")
        command = [NEBIS, "records", "settle", self.record["id"], "--happened", "--body", "third",
                   "--reason", "typo", "-y"]
        self.assertIn("--again", self.run_program(*command).stderr)
        self.assertEqual(self.run_program(*command, "--again").returncode, 0)
        self.assertEqual(self.pay("pay-1").body, b"third")

        self.assert_result(self.api.act(self.api.read(path), "purge", status="success"))
        self.assert_fresh(self.pay("pay-1"))
        own = eventually(lambda: (record := self.api.read(path))["status"] == "success" and record, "the response")
        self.assertFalse(own["correctable"])
        self.assert_refused(self.api.act(own, "settle", outcome="happened", corrects="success"), 409, "stale")

    def test_a_correction_keeps_what_it_leaves_out(self):
        self.assert_result(self.api.act(self.record, "settle", outcome="happened", status=201, body="<a>",
                                        content_type="text/xml"))
        correct = [NEBIS, "records", "settle", self.record["id"], "--happened", "--again", "--reason", "typo", "-y"]
        self.assertIn("the stored response stays", self.run_program(*correct).stderr)
        path = "records/" + self.record["id"]
        for members, expected in [({"status": 202}, (202, b"<a>", "text/xml")),
                                  ({"body": [1]}, (202, b"[1]", "application/json"))]:
            self.assert_result(self.api.act(self.api.read(path), "settle", outcome="happened", corrects="success",
                                            **members))
            retry = self.pay("pay-1")
            self.assertEqual((retry.status, retry.body, retry.get("Content-Type")), expected)
        self.assertEqual(self.api.read(path)["cause"], self.record["cause"])
        self.assertEqual([entry["action"] for entry in self.api.read("audit")["entries"]],
                         ["correct", "correct", "happened"])

    def test_a_repeat_was_already_applied_unless_its_response_differs(self):
        def earlier_try(**members):
            return self.api.act(self.record, "settle", **members).json()["earlier_try"]

        self.assert_result(self.api.act(self.record, "settle", outcome="happened", body="paid"))
        self.assertEqual([earlier_try(outcome="happened", body="paid"), earlier_try(outcome="happened", body="other"),
                          earlier_try(outcome="did-not-happen")], ["applied", "none", "none"])
        command = [NEBIS, "records", "settle", self.unknown("pay-2")["id"], "--did-not-happen", "--reason", "x", "-y"]
        self.assertEqual(self.run_program(*command).returncode, 0)
        self.assertIn("this was already applied", self.run_program(*command).stderr)

    def test_dry_run_and_bad_input_change_nothing(self):
        self.assert_result(self.api.act(self.record, "settle", outcome=" Happened", status=201.0, dry_run=True))
        self.assert_result(self.api.act(self.record, "purge", status="unknown", dry_run=True))
        for reason in (None, "", "  "):
            self.assert_refused(self.api.act(self.record, "settle", outcome="happened", reason=reason), 400,
                                "reason-missing")
        for name, value in [("dryrun", True), ("dry_run", "maybe"), ("outcome", "yes"), ("outcome", None),
                            ("status", 99),
                            ("version", None), ("version", -1), ("version", 1.5), ("version", 2**64), ("reason", 5),
                            ("reason", "x" * 2001), ("reason", "a\0b"), ("content_type", ["a"])]:
            with self.subTest(name=name, value=value):
                self.assert_refused(self.api.act(self.record, "settle", **{"outcome": "happened", name: value}),
                                    400, "invalid", f"`{name}`")
        for members in [{"outcome": "did-not-happen", "status": 201},
                        {"outcome": "happened", "status": 204, "body": "x"},
                        {"outcome": "happened", "body": "x", "content_type": "a/b\r\nSet-Cookie: c"}]:
            self.assert_refused(self.api.act(self.record, "settle", **members), 400, "invalid")
        self.assert_refused(self.api.act(self.record, "purge"), 400, "invalid", "`status`")
        self.assert_refused(self.api.act(self.record, "purge?dry_run=true", status="unknown"), 400, "invalid", "query")
        self.assert_refused(self.api.act(self.record, "ask"), 400, "no-resolver")
        path = f"records/{self.record['id']}/settle"
        for body in (b"", b"[]", b"{", b'{"reason": "\xff"}', b'{"body":' + b"[" * 5000):
            self.assert_refused(self.api.post(path, body), 400, "invalid", "JSON")
        self.assertEqual(self.api.post(path, b" " * (2**20 + 1)).status, 413)
        self.assertEqual(self.api.get(path).status, 405)
        self.assertEqual(self.api.find("pay-1")["status"], "unknown")
        self.assertEqual(self.api.read("audit"), {"entries": [], "next": None})

    def test_commands_of_the_troubleshooting_page(self):
        page = (ROOT / "docs/operate/troubleshoot.md").read_text().replace("\\\n", "")
        (self.folder / "response.json").write_text('{"id": 7}')
        commands = re.findall(r"(?m)^ *nebis (records [^>\n]*)", page.replace("9f2c41d07be35a68", self.record["id"]))
        commands = [command for command in commands if "_ID " not in command]  # steps_test.py runs those
        self.assertEqual(len(commands), 5)
        for command in commands:
            result = self.run_program(NEBIS, *shlex.split(command), *["--yes"] * ("settle" in command.split()))
            self.assertEqual(result.returncode, 0, result.stderr)
        retry = self.pay("pay-1")
        self.assertEqual((retry.status, retry.json()), (201, {"id": 7}))

    def test_dashboard_command_settles_for_a_running_gateway(self):
        for key, source in (("pay-2", ["--data", "records.db"]), ("pay-3", ["--config", "nebis.yaml"])):
            api = self.start_dashboard(*source, "--show-bodies")
            record = self.unknown(key, api=api)
            self.assert_result(api.act(record, "settle", outcome="happened", status=201, body="paid"))
            self.assertEqual(self.pay(key).body, b"paid")
            self.assertEqual(api.read(f"records/{record['id']}?bodies=true")["response"]["body"], "paid")
            self.assertEqual([api.send("GET", path).status for path in ("/", "/healthz", "/livez")], [200] * 3)
            taken = self.run_program(NEBIS, "dashboard", *source, "--listen", str(api.port))
            self.assertEqual((taken.returncode, "--listen" in taken.stderr), (6, True), taken.stderr)
            self.dashboard.terminate()
            self.assertEqual(self.dashboard.wait(), 0)


class Read(AdminTest):
    def pages(self, path, member):
        page = self.api.read(path)
        found = page[member]
        while page["next"]:
            page = self.api.read(f"{path}&cursor={page['next']}")
            found += page[member]
        return found

    def test_filters_pages_and_figures(self):
        self.start_admin()
        for key in "abcde":
            self.pay(key)
        self.pay("a")
        self.post("parcel", target="/ship")
        self.unknown("lost")

        def keys(query):
            return [record["key"] for record in self.pages(f"records?limit=2&{query}", "records")]
        self.assertEqual(keys("order=oldest"), keys("")[::-1])
        for query, expected in [("operation=pay&status=success", "abcde"), ("operation=ship&from=1h&to=", ["parcel"]),
                                ("status=UNKNOWN%2C+fail", ["lost"]), ("status=fail&status=unknown", ["lost"]),
                                ("to=2020-01-01T00:00:00%2B02:00", []), ("to=2020-01-01T00:00+02:00", []),
                                ("archive=true", []), ("operation=%27--", [])]:
            self.assertEqual(sorted(keys(query)), list(expected), query)
        eventually(lambda: self.api.read("stats")["totals"]["requests"] == 8, "the summaries")
        self.assertEqual(self.api.read("stats?range=24h&operation=pay")["totals"]["replays"], 1)
        self.assertEqual({one["name"] for one in self.api.read("operations")["operations"]}, {"pay", "ship"})
        self.assertEqual(self.api.read("status")["unknown"], 1)
        for key in "abcd":
            self.assert_result(self.api.act(self.api.find(key), "purge", status="success", reason=key))
        self.assertEqual(sorted(entry["reason"] for entry in self.pages("audit?limit=2", "entries")), list("abcd"))

    def test_database_of_an_earlier_release_is_listed_and_can_be_migrated_while_it_is_served(self):
        shutil.copyfile(ROOT / "tests/compat/0.1.0/data/sqlite.sqlite3", self.folder / "old.db")
        self.configure({"datasources": {"primary": {"driver": "sqlite", "path": "old.db"}}})
        api = self.start_dashboard("--data", "old.db")
        record = api.read("records?status=success")["records"][0]
        for response in (api.get("audit"), api.get("stats"), api.act(record, "purge", status="success")):
            self.assert_refused(response, 503, "admin-tables-missing", "nebis migrate up")
        self.assertEqual(self.run_program(NEBIS, "migrate", "up").returncode, 0)
        # Some are sealed, and this program has no key.
        records = api.read("records?status=success")["records"]
        self.assertTrue(any(api.read("records/" + one["id"])["bodies_error"] for one in records))
        for one in records:
            self.assert_result(api.act(one, "purge", status="success"))

    def test_bad_parameters_are_named(self):
        self.start_admin()
        for path in ["records?limit=0", "records?limit=1001", "records?limit=1e3", "records?limit=1&limit=2",
                     "records?status=lost", "records?status=%FF", "records?order=up", "records?from=yesterday",
                     "records?archive=2", "records?operation=%00", "records?operation=" + "x" * 256, "records?cursor=x",
                     "records?state=unknown", "stats?range=0s", "stats?range=99999999999999999999d",
                     "stats?range=9999d",
                     "audit?record=1", "audit?cursor=%27", "audit?limit=501", "status?x=1"]:
            with self.subTest(path):
                self.assert_refused(self.api.get(path), 400, "invalid", path.split("?")[1].split("=")[0])
        for body in ({}, {"text": ""}, {"text": "x" * 4097}, {"text": "k", "cursor": "x"}):
            self.assert_refused(self.api.post("records/search", body), 400, "invalid")
        for record_id in ("0123456789abcdef", "pay-1"):
            self.assert_refused(self.api.get("records/" + record_id), 404, "record-not-found")

    def test_text_stays_text(self):
        self.start_admin({"show_bodies": True}, {"store_request": True})
        key, reason = "<img/src=x>&'%00", '</script>"\\\n\x1b[2J 付款'
        self.answer(201, b"\xff\0<b>")
        self.pay(key, json.dumps({"note": reason}).encode())
        record = self.api.read(f"records/{self.api.find(key)['id'].upper()}?bodies=true")
        self.assertEqual((record["key"], record["response"]["encoding"], record["response"]["body"]),
                         (key, "base64", "/wA8Yj4="))
        self.assertEqual(json.loads(record["request"]["body"]), {"note": reason})
        self.assert_result(self.api.act(record, "purge", status="success", reason=reason))
        self.assertEqual(self.api.read("audit")["entries"][0]["reason"], reason)


class Causes(AdminTest):
    def test_each_failure_of_the_upstream_has_its_own_cause(self):
        self.start_admin(pay={"timeout_millis": "2s"},
                         upstreams={"default": {"urls": self.service.url, "late_response_millis": 100}})
        gate = self.gate()
        for number, (handler, detail) in enumerate([
                (lambda connection, _: connection.close(), "closed the connection before it responded"),
                (lambda connection, _: connection.send(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nx").close(),
                 "closed the connection within its response"),
                (lambda connection, _: connection.send(b"nonsense\r\n\r\n"), "sent an invalid response"),
                (lambda connection, _: connection.reply(504), "responded with the status 504"),
                (lambda *_: gate.wait(), "timed out")]):
            cause = self.unknown(f"pay-{number}", handler)["cause"]
            self.assertEqual([cause[name] for name in ("kind", "detail", "method", "path")],
                             ["upstream-failure", "the upstream " + detail, "POST", "/pay"])

    def test_ask_again_puts_the_question_of_a_retry(self):
        resolver = self.serve(lambda connection, _: connection.reply(404))
        self.start_admin(pay={"resolver_url": resolver.url, "caller": "trusted-header", "hosts": "shop.test"},
                         trusted_proxies="127.0.0.1")
        ada = {"X-Forwarded-User": "ada"}
        record = self.unknown("pay-1", headers=ada)
        self.assert_result(self.api.act(record, "ask"), "undecided")
        self.assertEqual(resolver.last.json(), {"operation": "pay", "key": "pay-1", "caller": "ada", "tenant": "",
                                                "method": "POST", "path": "/pay", "fencing_token": record["version"],
                                                "host": "shop.test"})
        resolver.handler = lambda connection, _: connection.reply(200, {"outcome": "happened", "status": 201,
                                                                        "body": "paid"})
        # This program has no resolver, so the gateway asks for it.
        elsewhere = self.start_dashboard("--data", "records.db")
        self.assertIn(elsewhere.act(self.api.find("pay-1"), "ask").json()["result"], ("done", "queued"))
        eventually(lambda: self.api.find("pay-1")["status"] == "success", "the resolver's answer")
        self.assertEqual(self.pay("pay-1", headers=ada).body, b"paid")
        self.assert_runs(1)

    def test_resolver_is_not_asked_without_the_path(self):
        resolver = self.serve(lambda connection, _: connection.reply(200, {"outcome": "did-not-happen"}))
        settings = {"pay": {"resolver_url": resolver.url, "store_details": "never"},
                    "top": {"lock_expire_millis": 2000, "processing_timeout_millis": 2000,
                            "scheduler_interval_millis": 200,
                            "lock_renew": {"max_expire_millis": 2000}}}
        self.start_admin(**settings)
        self.hold()
        self.begin("pay-1", target="/pay")
        self.gateway.kill()
        self.start_admin(**settings)
        [record] = eventually(lambda: self.api.read("records?status=unknown")["records"], "the recovery")
        self.assert_result(self.api.act(record, "ask"), "undecided")
        self.assertEqual(resolver.runs, 0)


class Figures(AdminTest):
    def test_a_caller_is_ranked_by_the_sum_of_its_operations(self):
        self.start_admin(more_routes={name: route(f"/{name}", caller="users") for name in ("a", "b")},
                         trusted_proxies=["127.0.0.1"], callers={"users": {"type": "trusted-header"}})
        for user, target, duplicates in ("ada", "/a", 2), ("ada", "/b", 2), ("bob", "/a", 3):
            for _ in range(1 + duplicates):
                self.post("key", target=target, headers={"X-Forwarded-User": user})

        def ranking(query):
            return [(one["caller"], one["operation"], one["duplicates"]) for one in self.api.read(query)["callers"]]
        eventually(lambda: ranking("stats") == [("ada", "", 4), ("bob", "a", 3)], "the sums")
        self.assertEqual(ranking("stats?operation=a"), [("bob", "a", 3), ("ada", "a", 2)])

    def test_an_operation_has_the_warnings_of_its_route(self):
        def warnings(api):
            return {one["name"]: "".join(one["warnings"]) for one in api.read("operations")["operations"]}

        self.start_admin(pay={"caller": "api-key", "replay_cookies": True})
        self.assertIn("cookies are stored without encryption", warnings(self.api)["pay"])
        self.assertNotIn("cookies", warnings(self.api)["ship"])
        other = self.start_dashboard("--data", "records.db")
        eventually(lambda: "cookies" in warnings(other).get("pay", ""), "the announcement")
        file = self.folder / "nebis.yaml"
        file.write_text(re.sub(r'(replay.cookies\W+)true', r"\1false", file.read_text()))
        self.assertTrue(self.gateway.reload())
        eventually(lambda: "cookies" not in warnings(self.api)["pay"] + warnings(other)["pay"], "the warning to go")


if __name__ == "__main__":
    main()
