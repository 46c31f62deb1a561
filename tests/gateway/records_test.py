#!/usr/bin/env python3
"""`nebis records`, `stats`, `config accept` and `doctor` beside a running gateway."""
import json
import os
import pty
import sqlite3
import subprocess
from contextlib import closing

from support import ENVIRONMENT, NEBIS, GatewayTest, eventually, main, route


class Records(GatewayTest):
    def setUp(self):
        super().setUp()
        self.settings = {"store": "sqlite", "top": {"analysis": {"interval_millis": 100}, "local_cache_millis": 300}}
        self.start(routes={"pay": route()}, **self.settings)

    def nebis(self, *arguments, code=0):
        result = self.run_program(NEBIS, *arguments)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result

    def json(self, *arguments):
        return json.loads(self.nebis(*arguments, "-o", "json").stdout)

    def lose(self, key="k1"):
        """Leaves an UNKNOWN record and returns it."""
        self.service.handler = lambda connection, _: connection.close()
        self.post(key)
        self.service.handler = self.service.create
        return eventually(lambda: self.json("records", "list", "--status", "unknown"), "the unknown record")[0]

    def test_a_reader_that_makes_the_log_grow_is_named(self):
        self.gateway.stop()
        self.start(routes={"pay": route()}, store="sqlite", top={"scheduler_interval_millis": 100})
        file, cause = self.folder / "records.db", "keeps a read transaction open"
        with closing(sqlite3.connect(file)) as reader, closing(sqlite3.connect(file, timeout=30)) as writer:
            reader.executescript("BEGIN; SELECT count(*) FROM idempotent_record")
            self.assertNotIn(cause, self.nebis("doctor").stderr)
            writer.executescript("PRAGMA synchronous = OFF; CREATE TABLE traffic AS SELECT zeroblob(65 << 20)")
            self.assert_logged(cause)
            self.assertIn(cause, self.nebis("doctor").stderr)
            self.assertEqual(self.gateway.log().count(cause), 1)

    def test_a_terminal_is_asked_before_show_reads_the_table(self):
        self.gateway.stop()
        self.start(routes={"pay": route()}, store="sqlite", top={"search": {"enabled": False}})
        self.post("oldest")
        with closing(sqlite3.connect(self.folder / "records.db", timeout=30)) as database, database:
            columns = [row[1] for row in database.execute("PRAGMA table_info(idempotent_record)") if row[1] != "id"]
            changed = {"trace_id": "CAST('k' || value AS BLOB)", "create_time": "create_time + value",
                       "request_body": "x''"}
            database.execute(f"""WITH RECURSIVE numbers(value) AS
                                     (SELECT 1 UNION SELECT value + 1 FROM numbers LIMIT 600)
                                 INSERT INTO idempotent_record ({", ".join(columns)})
                                 SELECT {", ".join(changed.get(name, name) for name in columns)}
                                 FROM idempotent_record, numbers""")
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        for answer, code in ((b"\n", 4), (b"y\n", 0)):
            os.write(keyboard, answer)
            asking = self.spawn([NEBIS, "records", "show", "oldest"], stdin=terminal, stderr=terminal,
                                stdout=subprocess.DEVNULL)
            self.assertEqual(asking.wait(), code)
        self.assertEqual(self.json("records", "show", "oldest")["key"], "oldest")
        self.nebis("records", "show", "absent", code=1)

    def test_retry_gets_the_settled_response(self):
        record = self.lose()
        self.assertEqual((record["operation"], record["status"], record["key"]), ("pay", "unknown", "k1"))
        eventually(lambda: "The upstream failed" in self.nebis("records", "show", record["id"]).stdout, "the cause")
        self.assertIn("1 unknown to settle", self.nebis("doctor", "--data", "records.db").stdout)
        (self.folder / "paid.json").write_text('{"paid": true}')
        self.nebis("records", "settle", record["id"], "--happened", "--status", "201", "--body-file", "paid.json",
                   "--reason", "in the ledger", "--yes", "--data", "records.db")
        retry = self.settled()
        self.assertEqual((retry.status, retry.body, retry.get("Content-Type")),
                         (201, b'{"paid": true}', "application/json"))
        self.assert_runs(1)
        entry, = self.json("records", "audit")
        self.assertEqual((entry["action"], entry["result"], entry["reason"]), ("happened", "done", "in the ledger"))
        self.assertNotIn("paid", self.nebis("records", "show", "k1").stdout)
        self.assertIn("paid", self.nebis("records", "show", "k1", "--bodies").stdout)

    def test_did_not_happen_and_purge_let_the_request_run_again(self):
        record = self.lose()
        self.nebis("records", "settle", record["id"], "--did-not-happen", "--reason", "not in the ledger", "--yes")
        self.assert_fresh(self.settled())
        self.nebis("records", "purge", record["id"], "--reason", "test order", "--yes")
        self.assert_fresh(self.settled())
        self.assert_runs(3)

    def test_nothing_changes_without_a_reason_a_confirmation_or_the_right_version(self):
        record = self.lose()
        settle = ("records", "settle", record["id"], "--happened")
        self.nebis(*settle, "--yes", code=2)
        self.nebis(*settle, "--yes", "--reason", " ", code=2)
        self.nebis(*settle, "--did-not-happen", "--yes", "--reason", "r", code=2)
        self.nebis(*settle, "--status", "99", "--yes", "--reason", "r", code=2)
        self.nebis(*settle, "--reason", "r", "--dry-run")
        self.nebis(*settle, "--reason", "r", "--yes", "--version", "1", code=4)
        self.nebis("records", "purge", "0123456789abcdef", "--reason", "r", "--yes", code=1)
        self.nebis("records", "purge", "k1", "--reason", "r", "--yes", code=2)
        unconfirmed = subprocess.run([NEBIS, *settle, "--reason", "r"], cwd=self.folder, env=ENVIRONMENT, input=b"y\n",
                                     capture_output=True, check=False)
        self.assertEqual(unconfirmed.returncode, 4)
        self.assertEqual(self.json("records", "show", record["id"])["status"], "unknown")

    def test_confirmation_covers_only_the_record_that_was_shown(self):
        record = self.lose()
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        asking = self.spawn([NEBIS, "records", "purge", record["id"], "--reason", "r"], stdin=terminal,
                            stderr=subprocess.PIPE, text=True)
        self.assertTrue(any("may repeat the effect" in line for line in asking.stderr))
        self.nebis("records", "settle", record["id"], "--happened", "--reason", "it was paid", "--yes")
        os.write(keyboard, b"y\n")
        self.assertIn("it was paid", asking.stderr.read())
        self.assertEqual(asking.wait(), 4)

    def test_finds_the_record_of_a_crashed_gateway_by_its_problem_answer(self):
        self.gateway.stop()
        self.start(routes={"pay": route(lock_expire_millis=1000)}, **self.settings)
        self.hold()
        self.begin()
        self.gateway.kill()
        self.launch("--config", "nebis.yaml")
        problem = json.loads(self.settled(headers={"X-Request-Id": "ticket-7"}).body)
        found = eventually(lambda: json.loads(self.run_program(
            NEBIS, "records", "find", problem["instance"], "-o", "json").stdout), "the search entry")
        self.assertEqual([record["cause"]["kind"] for record in found], ["lost-owner"])
        self.assert_logged(f'"key_hash":"{found[0]["id"]}"')

    def test_control_characters_do_not_reach_the_terminal(self):
        record = self.lose()
        hostile = "\x1b[2J\x07\u009b31m\u202e"
        (self.folder / "body").write_bytes(hostile.encode() + b"\xff\r")
        self.nebis("records", "settle", record["id"], "--happened", "--body-file", "body", "--reason", hostile, "--yes")
        for arguments in (("show", record["id"], "--bodies"), ("audit",), ("audit", "-o", "json")):
            printed = self.nebis("records", *arguments).stdout
            self.assertIn("\\u001b[2J", printed)
            self.assertTrue(printed.replace("\n", "").isprintable(), printed)

    def test_lists_are_filtered_and_limited(self):
        for number in range(5):
            self.post(f"key-{number}")
        self.assertEqual(len(self.json("records", "list", "--status", "SUCCESS,fail", "--since", "1h")), 5)
        self.assertEqual(self.json("records", "list", "--until", "2020-01-01"), [])
        self.assertEqual(self.json("records", "list", "--operation", "pay", "--status", "fail"), [])
        self.assertIn("--since: the value is empty", self.nebis("records", "list", "--since", "", code=2).stderr)
        def misspelt():
            return self.nebis("records", "list", "--operation", "payy", code=2).stderr
        eventually(lambda: "did you mean" in misspelt(), "the gateway announcing its operation")
        self.assertRegex(misspelt(), "(?s)no such operation.*did you mean 'pay'")
        limited = self.nebis("records", "list", "--limit", "2")
        self.assertEqual(len(limited.stdout.splitlines()), 3)
        self.assertIn("--all", limited.stderr)
        self.assertIn("use unknown, processing", self.nebis("records", "list", "--status", "stuck", code=2).stderr)
        self.nebis("records", "list", "--data", "typo.db", code=5)
        self.assertFalse((self.folder / "typo.db").exists())

    def test_stats_survive_the_gateway(self):
        for key in ("hot", "hot", "hot", "cold"):
            self.settled(key)
        self.gateway.stop()
        stats = self.json("stats")
        self.assertEqual((stats["totals"]["fresh"], stats["totals"]["replays"], stats["keys"][0]["key"]), (2, 2, "hot"))
        self.assertRegex(self.nebis("stats", "--since", "15m").stdout, r"pay .* hot\n")

    def test_before_the_migration_it_lists_but_does_not_act(self):
        record = self.lose()
        self.gateway.stop()
        with closing(sqlite3.connect(self.folder / "records.db")) as database:
            for table in ("audit", "note", "search"):
                database.execute(f"DROP TABLE idempotent_{table}")
        self.assertEqual(self.json("records", "show", "k1")["id"], record["id"])
        settle = ("records", "settle", record["id"], "--happened", "--reason", "r", "--yes")
        self.assertIn("nebis migrate up", self.nebis(*settle, code=3).stderr)
        self.nebis("migrate", "up", "--data", "records.db")
        self.assertEqual(self.json("records", "reindex"), {"records": 1})
        self.nebis(*settle)

    def test_accepts_a_changed_key_rule(self):
        self.configure(routes={"pay": route(key_expression="#request.item")}, **self.settings)
        self.nebis("config", "accept", "pay", "--dry-run")
        self.nebis("config", "accept", "pai", code=2)
        self.assertFalse(self.gateway.reload())
        self.assertIn("#request.item", self.nebis("config", "accept", "pay").stdout)
        self.assertTrue(self.gateway.reload())
        self.assertIn("already", self.nebis("config", "accept", "pay").stdout)


if __name__ == "__main__":
    main()
