#!/usr/bin/env python3
"""Filters by business data, and actions on many records, through the admin API."""
import base64
import contextlib
import gzip
import re
import sqlite3

from admin_support import ORDER_FIELD, ROOT, AdminTest, basic, eventually, main


def upload(content, **options):
    return {"content": base64.encodebytes(content).decode(), **options}


def seen(records):
    return [{name: record[name] for name in ("id", "version", "status")} for record in records]


class Bulk(AdminTest):
    def orders(self, **conditions):
        response = self.api.post("records/list", {"limit": 1000, **conditions})
        self.assertEqual(response.status, 200, response)
        return sorted(record["fields"]["order"] for record in response.json()["records"])

    def ended(self, response):
        """Waits until the job does not run."""
        self.assertEqual(response.status, 200, response)
        path = "bulk/jobs/" + response.json()["id"]
        return eventually(lambda: (job := self.api.read(path))["state"] not in ("planning", "applying") and job, path)

    def plan(self, action, **members):
        return self.ended(self.api.post("bulk/jobs", {"action": action, **members}))

    def apply(self, job, **members):
        self.assertIsNone(job["error"])
        return self.api.post(f"bulk/jobs/{job['id']}/apply",
                             {"count": job["plan"]["count"], "reason": "checked", **members})

    def test_filters_and_a_purge_of_their_matches(self):
        self.start_admin(pay=ORDER_FIELD | {"caller": "trusted-header"}, trusted_proxies="127.0.0.1")
        for order, user, status in [("SO-1", "ada", 201), ("SO-10", "auth0|7", 500), ("订单 &%", "ada", 500),
                                    ("77", "ada", 404)]:
            self.answer(status)
            self.pay_order(order, headers={"X-Forwarded-User": user})
        for conditions, expected in [({"contains": "SO-1"}, ["SO-1", "SO-10"]), ({"contains": "单 &%"}, ["订单 &%"]),
                                     ({"fields": {"order": "SO-1"}}, ["SO-1"]), ({"fields": {"order": 77}}, ["77"]),
                                     ({"caller": "auth0|7"}, ["SO-10"]), ({"response_status": 404}, ["77"]),
                                     ({"caller": "ada", "response_status": "5xx"}, ["订单 &%"])]:
            self.assertEqual(self.orders(**conditions), expected, conditions)
        [record] = self.api.read("records?response_status=2xx")["records"]
        self.assertEqual((record["method"], record["path"], record["response_status"]), ("POST", "/pay", 201))
        self.assert_refused(self.api.get("records?caller=ada"), 400, "invalid", "`caller`")
        self.pay_order("SO-10", headers={"X-Forwarded-User": "auth0|7"})
        eventually(lambda: [one["key"] for one in self.api.read("stats")["keys"]] == [self.api.find("SO-10")["key"]],
                   "the key of the duplicate, whose trace id is a digest")

        job = self.plan("purge", filter={"response_status": "5xx", "from": "1h"})
        self.answer(500)
        self.pay_order("after the plan", headers={"X-Forwarded-User": "ada"})
        self.assert_refused(self.apply(job, count=3), 409, "wrong-count", "2")
        self.assert_refused(self.apply(job, reason=" "), 400, "reason-missing")
        self.assertEqual((len(self.orders()), self.api.read("audit")["entries"]), (5, []))
        for _ in range(2):
            self.assertEqual(self.ended(self.apply(job))["summary"]["done"], 2)
        self.assertEqual(self.orders(), ["77", "SO-1", "after the plan"])
        self.assertEqual([(one["action"], one["source"], one["result"]) for one in self.api.read("audit")["entries"]],
                         [("purge", "api 127.0.0.1", "done")] * 2)

    def test_files_arrive_as_bytes(self):
        self.start_admin(pay=ORDER_FIELD)
        self.lose_orders(["订单-1", "订单-2"])
        text = "订单号;状态;流水\r\n订单-1;成功;甲\r\n订单-2;失败;乙\r\n"
        large = text + "".join(f"other-{number};成功;{'x' * 1000}\r\n" for number in range(1500))
        for content in (text.encode("gbk"), text.encode("utf-16"), gzip.compress(large.encode())):
            self.assertEqual(self.api.post("bulk/columns", upload(content)).json()["columns"],
                             ["订单号", "状态", "流水"])
            job = self.plan("settle",
                            response={"status": 201, "body": {"ref": "{{流水}}"}, "headers": {"Location": "/7"}},
                            file=upload(content, match="order=订单号", outcome_column="状态",
                                        outcomes={"成功": "happened", "失败": "did-not-happen"}))
            self.assertIsNone(job["error"])
            self.assertEqual((job["plan"]["happened"], job["plan"]["did_not_happen"]), (1, 1))
        self.assertTrue(job["plan"]["rows_truncated"])
        self.assertEqual(len(self.api.read(f"bulk/jobs/{job['id']}?rows=2000")["plan"]["rows"]), 1502)
        self.ended(self.apply(job))
        retry = self.pay_order("订单-1")
        self.assertEqual((retry.status, retry.json(), retry.get("Location")), (201, {"ref": "甲"}, "/7"))
        self.assert_fresh(self.pay_order("订单-2"))

    def test_changed_records_are_left_alone(self):
        self.start_admin(pay=ORDER_FIELD)
        self.lose_orders("abcd")
        before, after, _ = records = self.api.read("records?limit=3")["records"]
        self.assert_result(self.api.act(before, "settle", outcome="happened"))
        job = self.plan("settle", outcome="did-not-happen", records=seen(records))
        self.assertEqual((job["plan"]["count"], job["plan"]["problems"]), (2, 1))
        self.assert_result(self.api.act(after, "settle", outcome="happened"))
        summary = self.ended(self.apply(job))["summary"]
        self.assertEqual([(row["record_id"], row["code"]) for row in summary["rows"]], [(after["id"], "stale")])
        self.assertEqual((len(self.orders(status="success")), len(self.orders(status="unknown"))), (2, 1))

    def test_asking_about_all_matches(self):
        resolver = self.serve(lambda connection, _: connection.reply(200, {"outcome": "happened", "status": 201}))
        self.start_admin(pay=ORDER_FIELD | {"resolver_url": resolver.url}, top={"scheduler_interval_millis": "1h"})
        self.lose_orders(["SO-1", "SO-2", "other"])
        self.assertIsNone(self.ended(self.apply(self.plan("ask", filter={"contains": "SO-"})))["summary"]["error"])
        eventually(lambda: self.orders(status="success") == ["SO-1", "SO-2"], "the resolver's answers")

    def test_bad_input_is_named(self):
        self.start_admin()
        for members, text in [({"action": "delete"}, "`action`"), ({"records": []}, "empty"), ({"records": 1}, "array"),
                              ({"records": ["a"]}, "objects"), ({"records": [{"id": "0" * 16}]}, "`version`"),
                              ({"filter": {"caler": "ada"}}, "`caler`"), ({"filter": {"caller": " "}}, "empty"),
                              ({"filter": {"limit": 1}}, "`limit`"), ({"filter": []}, "object"),
                              ({"filter": {"fields": {"order": None}}}, "`fields`"), ({"file": {}}, "`content`"),
                              ({"file": {"content": "a;b"}}, "base64"), ({"outcome": "maybe"}, "`outcome`"),
                              ({"file": upload(gzip.compress(b"a,b")[:-3])}, "gzip"),
                              ({"file": upload(gzip.compress(bytes(33 << 20), 1))}, "32 MiB")]:
            with self.subTest(text):
                self.assert_refused(self.api.post("bulk/jobs", {"action": "purge", **members}), 400, "invalid", text)
        for members in ({}, {"filter": {}}, {"file": upload(b"")}):
            job = self.plan("purge", **members)
            self.assertEqual((job["state"], job["error"]["status"]), ("failed", 400))

    def test_roles_and_origins(self):
        for user in ("ada", "grace", "victor"):
            self.htpasswd(user, "secret")
        nobody = self.start_admin({"password_file": "users", "operators": ["ada", "grace"]}, pay=ORDER_FIELD)
        self.api, grace, victor = (nobody.but(basic(user, "secret")) for user in ("ada", "grace", "victor"))
        self.lose_orders("a")
        job = self.plan("settle", filter={}, outcome="happened")
        path = "bulk/jobs/" + job["id"]
        for target in ("bulk/columns", "bulk/jobs", path + "/apply", path + "/stop"):
            self.assert_refused(nobody.post(target, {}), 401, "unauthenticated")
            self.assert_refused(victor.post(target, {}), 403, "forbidden", "viewer")
            self.assert_refused(self.api.but({"Sec-Fetch-Site": "cross-site"}).post(target, {}), 403, "forbidden")
            self.assert_refused(self.api.but({"Content-Type": "text/plain"}).post(target, {}), 415, "invalid")
        self.assert_refused(victor.get(path), 403, "forbidden")
        self.assert_refused(grace.post(path + "/apply", {"count": 1, "reason": "mine"}), 404, "job-not-found")
        self.assertEqual(victor.post("records/list", {}).status, 200)
        self.ended(self.apply(job))
        self.assertEqual([entry["actor"] for entry in self.api.read("audit")["entries"]], ["ada"])

    def test_jobs_are_limited_and_can_be_discarded(self):
        self.start_admin(pay=ORDER_FIELD)
        self.lose_orders("a")
        jobs = [self.plan("settle", filter={}, outcome="happened") for _ in range(17)]
        self.assert_refused(self.apply(jobs[0]), 404, "job-not-found")
        self.assertEqual(self.api.post(f"bulk/jobs/{jobs[5]['id']}/stop", {}).json()["error"]["code"], "stopped")
        self.assert_refused(self.apply(jobs[5]), 409, "not-planned")
        self.plan("settle", filter={}, outcome="happened")
        self.assertEqual(self.ended(self.apply(jobs[1]))["summary"]["done"], 1)

    def test_a_job_reports_a_failing_store(self):
        self.start_admin(pay=ORDER_FIELD)
        self.lose_orders("ab")
        job = self.plan("settle", filter={}, outcome="happened")
        database = self.enterContext(contextlib.closing(sqlite3.connect(self.folder / "records.db", timeout=30)))
        database.executescript("ALTER TABLE idempotent_record RENAME TO away")
        job = self.ended(self.apply(job))
        self.assertTrue(job["error"] or job["summary"]["error"], job)
        database.executescript("ALTER TABLE away RENAME TO idempotent_record")
        self.gateway.stop()
        self.start_admin(pay=ORDER_FIELD)
        self.assert_refused(self.api.get("bulk/jobs/" + job["id"]), 404, "job-not-found")
        job = self.plan("settle", filter={}, outcome="happened")
        self.assertEqual(self.ended(self.apply(job))["summary"]["done"], 2)

    def test_commands_of_the_manual(self):
        self.start_admin(pay=ORDER_FIELD)
        self.lose_orders(["SO-1", "SO-2"])
        (self.folder / "bank.csv").write_text("Reference,Booking\nSO-1,B1\nSO-2,B2\n")
        blocks = re.findall("```sh\n(.*?)```", (ROOT / "docs/reference/admin-api.md").read_text(), re.DOTALL)
        [script] = [block.replace("500", "2") for block in blocks if "bulk/jobs" in block]
        curl = f"curl() {{ command curl -H 'Nebis-Token: {self.api.headers['Nebis-Token']}' \"$@\"; }}"
        result = self.run_program("bash", "-ec", f"api=http://127.0.0.1:{self.api.port}/api/v1\n{curl}\n{script}")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(self.pay_order("SO-2").json(), {"booking": "B2"}, result.stdout)


if __name__ == "__main__":
    main()
