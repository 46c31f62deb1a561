#!/usr/bin/env python3
"""Business fields, paths and response statuses in `nebis records`."""
import csv
import json
import subprocess
from pathlib import Path
from typing import Any

from support import NEBIS, GatewayTest, eventually, main, route

SEAL = {"seal": {"keys": {"k1": {"secret": "s" * 40}}}}
ADA = "auth0|64f1c2d3"


class Fields(GatewayTest):
    def start_shop(self, top: dict[str, Any] | None = None, **pay: Any) -> None:
        pay.setdefault("business_fields", {"order": "#body.order", "note": "#body.note"})
        self.start(routes={"pay": route("/orders/**", "trusted-header", **pay)}, store="sqlite",
                   trusted_proxies="127.0.0.1", top={"local_cache_millis": 0, **(top or {})})

    def pay(self, key: str, user: str = ADA, target: str = "/orders/pay", **body: str) -> Any:
        return self.settled(key, json.dumps(body).encode(), {"X-Forwarded-User": user}, target)

    def records(self, *arguments: str, code: int = 0) -> Any:
        result = self.run_program(NEBIS, "records", *arguments)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result

    def json(self, *arguments: str) -> Any:
        return json.loads(self.records(*arguments, "-o", "json").stdout)

    def keys(self, *arguments: str) -> list[str]:
        return sorted(record["key"] for record in self.json(*arguments))

    def test_a_killed_gateway_leaves_enough_for_the_resolver(self) -> None:
        resolver = self.serve(lambda connection, _: connection.reply(200, {"outcome": "happened", "status": 201}))
        top = {"lock_expire_millis": 2000, "processing_timeout_millis": 2000, "scheduler_interval_millis": 200,
               "lock_renew": {"max_expire_millis": 2000}}
        self.start_shop(top, business_fields={})
        self.hold()
        self.begin("k1", headers={"X-Forwarded-User": ADA, "X-Request-Id": "ticket-7"}, target="/orders/SO-9/pay")
        self.gateway.kill()
        [record] = self.json("find", "ticket-7")
        self.assertEqual((record["key"], record["caller"], record["path"]), ("k1", ADA, "/orders/SO-9/pay"))
        self.start_shop(top, resolver_url=resolver.url)

        def settled() -> bool:  # recovery may ask first
            self.run_program(NEBIS, "records", "ask", record["id"], "--reason", "crash", "--yes")
            return self.keys("list", "--response-status", "201") == ["k1"]
        eventually(settled, "the resolver's answer")
        asked = resolver.last.json()
        self.assertEqual((asked["key"], asked["caller"], asked["path"]), ("k1", ADA, "/orders/SO-9/pay"))

    def test_filters_on_every_store(self) -> None:
        servers = self.spawn([Path(__file__).resolve().parents[2] / "tools/servers", "up", "--strict", "postgres",
                              "mariadb", "redis"], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        at = dict(line.split()[:2] for line in iter(servers.stdout.readline, "ready\n"))
        for url in ("sqlite:records.db", f"postgres://app:app-secret@{at['postgres']}/postgres",
                    f"mysql://nebis:app-secret@{at['mariadb']}/app",
                    f"redis://nebis-store:store-secret@{at['redis']}"):
            for table, seal in (("plain", {}), ("sealed", SEAL)):
                with self.subTest(url=url, table=table):
                    source = {"url": url, **({"require_durable_commits": False} if "mysql" in url else {})}
                    self.start_shop({"datasources": {"primary": {**source, "create_schema": True}},
                                     "store_request": True, "table_name": table, "service": table, **seal})
                    self.check_filters()
                    self.gateway.stop()

    def check_filters(self) -> None:
        self.answer(201, b"paid")
        self.pay("small", "bob", order="订单\t1\\")
        self.answer(500, b"e" * 20_000)
        self.pay("large", order="SO-2", padding="p" * 20_000)
        self.assertEqual({one["key"]: (one["fields"], one["response_status"]) for one in self.json("list")},
                         {"small": ({"order": "订单\t1\\"}, 201), "large": ({"order": "SO-2"}, 500)})
        self.assertEqual(self.keys("list", "--response-status", "409,5XX", "--caller", ADA), ["large"])
        self.assertIn('"stored-error"', self.records("list", "-o", "csv").stdout)
        self.assertEqual(self.keys("list", "--field", "order=订单\t1\\"), ["small"])

    def test_find_takes_whole_words(self) -> None:
        self.start_shop()
        request_id = self.pay("SO-1:7", "bob").get("X-Request-Id")
        self.pay("path", target="/orders/SO-1/%E8%8C%B6")
        self.pay("field", order="SO-1")
        self.pay("SO-10")
        self.assertEqual(self.keys("find", " so-1 "), ["SO-1:7", "field", "path"])
        self.assertEqual(self.keys("find", "茶"), ["path"])
        self.assertEqual(self.keys("find", "bob"), ["SO-1:7"])
        self.assertEqual(self.keys("find", request_id), ["SO-1:7"])
        self.assertEqual(len(self.keys("list", "--contains", "o-1")), 4)
        self.assertEqual(self.json("show", "SO-1")["key"], "field")
        self.records("show", "bob", code=1)
        self.pay("SO-1")
        self.assertEqual(self.keys("find", "SO-1"), ["SO-1", "field"])
        self.assertEqual(self.json("show", "SO-1")["key"], "SO-1")
        self.pay("decimal", order="12.5")
        self.assertEqual([self.keys("list", "--field", f"order={text}") for text in ("12.50", "12.05", "012.5")],
                         [["decimal"], [], []])
        for flag, value in (("--field", "order"), ("--caller", ""), ("--contains", " "), ("--response-status", "5x")):
            self.records("list", flag, value, code=2)

    def test_find_says_when_there_are_more(self) -> None:
        self.start_shop({"search": {"enabled": False}})
        for number in range(51):
            self.pay("shared", f"user-{number}")
        self.assertIn("more records match", self.records("find", "shared").stderr)
        self.assertEqual(len(self.records("list", "-o", "csv").stdout.splitlines()), 52)

    def test_csv_keeps_text_as_text(self) -> None:
        self.start_shop()
        self.pay("k1", "CORP\\ada", order='=1+1;@x,"茶"')
        self.pay("k2", note="a\r\n\x1b[2J")
        text = self.records("list", "-o", "csv").stdout
        self.assertEqual(text[0], "\ufeff")
        self.assertEqual({(row["caller"], row["fields.order"], row["fields.note"], row["response_status"])
                          for row in csv.DictReader(text[1:].splitlines())},
                         {("CORP\\ada", "'=1+1;'@x,\"茶\"", "", "201"), (ADA, "", "a\\u000d\\n\\u001b[2J", "201")})

    def test_audit_of_a_purged_record_by_key_or_id(self) -> None:
        self.start_shop()
        self.pay("k1")
        self.records("reindex")
        [record] = self.json("list")
        self.records("purge", record["id"], "--reason", "test order", "--yes")
        for text in ("k1", record["id"].upper()):
            self.assertEqual([entry["reason"] for entry in self.json("audit", text)], ["test order"])
        self.records("audit", "k2", code=1)

    def test_reload_changes_the_fields(self) -> None:
        self.start(routes={"pay": route()}, store="sqlite")
        for expression, valid in (("#bdy.order", False), ("#body.order", True)):
            self.configure(routes={"pay": route(business_fields={"order": expression})}, store="sqlite")
            self.assertEqual(self.gateway.reload(), valid)
        self.assert_logged("did you mean #body")
        self.post(body=b'{"order": 12345678901234567890}')
        self.assertEqual(self.keys("list", "--field", "order=12345678901234567890"), ["k1"])


if __name__ == "__main__":
    main()
