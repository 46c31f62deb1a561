#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the cases on each server and database library. Usage: servers_test.py PROGRAM_FOLDER [unittest arguments]"""
import unittest

from plugin_cases import PluginCases
from plugin_rule_cases import PluginRuleCases
from route_cases import DrogonCases, RouteCases
from support import Maria, Postgres, ServerTest, wait_for
from transaction_cases import SHORT_LEASE, PostgresCases, ReconnectCases, TransactionCases


class HttplibWithPqxx(RouteCases, PostgresCases):
    variant, Database = "pqxx", Postgres

    def test_a_body_that_sets_its_isolation_level_is_told_the_remedy(self):
        self.assertEqual((self.post("/pay", "isolate").status, self.rows()), (500, 0))
        wait_for("the remedy", lambda: self.server.has_logged("third argument of `atomic`"))

    def test_a_write_after_a_caught_error_is_not_committed(self):
        self.assertEqual((self.post("/pay?anyway=1").status, self.rows()), (418, 0))

    def test_the_handler_sees_the_servers_headers_and_none_is_doubled(self):
        for answer in self.post(), self.post():
            self.assertEqual([answer.headers.get_all(name) for name in ("X-Preset", "X-Seen", "X-Request-Id")],
                             [["a"], ["a"], ["own"]])


class HttplibWithPqxx6(HttplibWithPqxx, ReconnectCases, ServerTest):
    program = "httplib_server"


class NewerHttplibWithPqxx7(HttplibWithPqxx, ServerTest):
    program = "newer_httplib_server"


class SociOnPostgres(PostgresCases, ReconnectCases, ServerTest):
    program, variant, Database = "httplib_server", "postgresql", Postgres

    def test_a_reconnected_session_is_set_up_or_not_used(self):
        self.db.sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'tenant'")
        self.assertEqual(([self.post("/tenant").status for _ in range(2)], self.rows()), ([503, 503], 0))
        wait_for("the remedy", lambda: self.server.has_logged("set_up"))
        self.key += "-next"
        self.assertEqual(self.post("/set-up").status, 201)
        self.assertEqual((self.notes("tenant"), self.notes("public")), (["read", "committed"], []))

    def test_a_body_that_writes_outside_its_transaction_blocks_the_key(self):
        for action in "escape", "":
            self.assertIn("outcome-unknown", self.post("/pay", action).body)
        self.assertEqual(self.rows(), 1)


class SociOnMariadb(TransactionCases, ReconnectCases, ServerTest):
    program, variant, Database = "httplib_server", "mysql", Maria

    def test_a_route_chooses_its_isolation_level(self):
        first = self.hold("/serializable")
        levels = "DO SLEEP(0.11); SELECT trx_isolation_level FROM information_schema.innodb_trx"
        wait_for("the level", lambda: "SERIALIZABLE" in self.db.sql(levels))
        self.release()
        self.assertEqual(first.result().status, 201)

    def test_the_victim_of_a_deadlock_may_run_again(self):
        self.db.sql("CREATE TABLE stock (id int PRIMARY KEY, taken int); INSERT INTO stock VALUES (1, 0), (2, 0)")
        paths = "/pay?first=1&second=2", "/pay?first=2&second=1"
        held = [self.hold(path, Idempotency_Key=self.key + path) for path in paths]
        self.release()
        self.assertEqual(sorted(future.result().status for future in held), [201, 418])
        self.assertEqual([self.post(path, Idempotency_Key=self.key + path).status for path in paths], [201, 201])
        self.assertEqual(self.db.sql("SELECT taken FROM stock"), ["2", "2"])

    def test_the_body_cannot_end_its_transaction(self):
        self.assertEqual(self.post("/pay", "escape").status, 418)
        self.assert_rolled_back(self.post("/pay", "commit"), 418)


class DrogonCoroutinesOnPostgres(DrogonCases, PostgresCases, ServerTest):
    program, variant, Database = "drogon_server", "coroutine", Postgres

    def test_the_bodys_commit_callback_runs(self):
        self.assertEqual(self.post("/pay", "publish").status, 201)
        wait_for("the callback", lambda: self.runs() == 2)

    def test_a_handler_may_use_a_blocking_database_library(self):
        self.assertEqual((self.post("/libpq", "throw").status, self.rows()), (500, 0))
        self.assert_paid_once("/libpq")

    def test_the_crash_test_interrupts_a_transaction_of_the_orm(self):
        report = self.post("/crash-test", to=self.launch(self.stack)).body
        self.assertRegex(report, "DOUBLED +die before the commit of tested +ran +rows=1 charges=2")
        self.assertRegex(report, "DOUBLED +fail before the commit of tested +ran +rows=1 charges=2")
        self.assertNotRegex(report, "LOST|STUCK|LOCKED|OPERATOR|rows=[02]")

    def test_a_fork_after_the_engine_is_open_stops_the_start(self):
        (self.folder / "relaunch").touch()
        self.addCleanup((self.folder / "relaunch").unlink)
        with self.assertRaisesRegex(Exception, "relaunch_on_error"):
            self.launch(self.stack)

    def test_the_commit_callback_learns_of_a_failed_commit(self):
        self.assertEqual(self.post("/pay", "bad-commit").status, 503)
        self.assertEqual((self.folder / "runs").read_text().split(), [self.key, "undone"])

    def test_a_request_that_gets_no_connection_is_asked_to_retry(self):
        held = [self.hold("/pay", Idempotency_Key=f"{self.key}-{i}") for i in range(2)]  # the size of the pool
        refused = self.post("/pay")
        self.release()
        self.assertEqual([future.result().status for future in held], [201, 201])
        self.assert_rolled_back(refused, 503)


class DrogonCallbacksOnMariadb(DrogonCases, TransactionCases, ServerTest):
    program, variant, Database = "drogon_server", "callback", Maria
    statuses_after_a_lost_connection = (0, 503)

    def server_that_loses_a_connection(self):
        """Drogon before 1.9.12 aborts after a statement on a lost connection to MariaDB, also without Nebis."""
        return self.launch(self.stack, SHORT_LEASE)

    def test_a_body_that_waits_for_the_commit_gives_its_connection_back(self):
        server = self.launch(self.stack, {"lock-renew.max-expire-millis": "10m"})
        for _ in range(2):  # the size of the pool
            self.assertEqual(self.post("/pay", "await-commit", to=server).status, 500)
        self.assertTrue(server.has_logged("has set a commit callback"))
        self.assertEqual((self.post("/pay", to=server).status, self.rows()), (201, 1))

    def test_a_dropped_callback_blocks_the_key_unless_it_was_rolled_back(self):
        for action in "drop", "":
            self.assertIn("outcome-unknown", self.post(action=action).body)
        self.assert_rolled_back(self.post("/pay", "drop"), 503)


class DrogonPlugin(PluginCases, PluginRuleCases, ServerTest):
    program, variant, Database = "drogon_server", "plugin", Postgres


if __name__ == "__main__":
    unittest.main()
