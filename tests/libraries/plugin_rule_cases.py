# SPDX-License-Identifier: Apache-2.0
"""What Drogon's plug-in checks at the start, and the handlers of plugin_rules.hpp."""
import time

from support import wait_for


class PluginRuleCases:
    def keyless(self, server, name, action="", user="1"):
        return self.post("/items/1", action, self.key + name, server, Idempotency_Key="", X_Login=user)

    def test_a_failure_in_an_envelope_is_rolled_back(self):
        for _ in range(10):
            refused = self.post("/envelope", "sold-out")
            self.assertEqual((refused.status, refused.body), (200, '{"code":410}'))
        self.assertEqual(self.rows(), 0)
        self.assert_replay(self.post("/envelope"), self.post("/envelope"), 200)
        self.assertEqual(self.rows(), 1)

    def test_a_failure_without_a_transaction_is_replayed(self):
        for key in self.key, "":
            answers = [self.post("/notify", body=self.key, Idempotency_Key=key) for _ in range(2)]
            self.assert_replay(*answers, 200)
            self.assertEqual([answer.headers["Nebis-Returned-Failure"] for answer in answers], [None, None])
        self.assertEqual(self.runs(), 2)

    def test_a_handler_that_waits_for_the_commit_fails_and_frees_its_connection(self):
        server = self.launch(self.stack, {"lock-renew.max-expire-millis": "10m"})
        self.assertEqual((self.post("/envelope", "await-commit", to=server).status, self.rows()), (500, 0))
        self.assertTrue(server.has_logged("has set a commit callback"))
        self.assertEqual((self.post("/envelope", to=server).status, self.rows()), (200, 1))

    def test_a_handler_that_waits_for_the_only_connection_fails(self):
        server = self.launch(self.stack, {"lock-renew.max-expire-millis": "10m"})
        self.assertEqual((self.post("/envelope", "forgotten", to=server).status, self.rows()), (500, 0))
        self.assertTrue(server.has_logged("pass its transaction"))
        self.assertEqual((self.post("/envelope", to=server).status, self.rows()), (200, 1))

    def test_a_commit_may_outlast_the_timeout(self):
        self.db.sql("SET ROLE app; CREATE TABLE slow (id int);"
                    "CREATE FUNCTION nap() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
                    "PERFORM pg_sleep(2); RETURN NULL; END $$;"
                    "CREATE CONSTRAINT TRIGGER napping AFTER INSERT ON slow INITIALLY DEFERRED "
                    "FOR EACH ROW EXECUTE FUNCTION nap()")
        self.assertEqual(self.post("/envelope", "slow-commit").status, 200)
        wait_for("the callback", self.runs)
        self.assertEqual((self.folder / "runs").read_text().split(), ["kept"])

    def test_a_double_click_gets_the_first_response(self):
        server = self.launch(self.stack, {"wait-millis": "60s"})
        first = self.threads.submit(self.keyless, server, "A", "wait")
        wait_for("the handler to start", self.runs)
        second = self.threads.submit(self.keyless, server, "A")
        self.release()
        self.assert_replay(first.result(), second.result())
        self.assertIsNone(second.result().headers["Nebis-Time"])
        while (late := self.keyless(server, "A")).status == 201:
            time.sleep(0.2)
        self.assertIn("problem:duplicate", late.body)
        self.assertEqual(self.runs(), 1)

    def test_there_and_back_is_no_double_click(self):
        server = self.launch(self.stack)
        self.assertEqual([self.keyless(server, name).status for name in "ABA"], [201, 201, 409])

    def test_a_short_retention_lets_the_same_order_run_again(self):
        server = self.launch(self.stack, {"operations.item.record-expire-millis": 1000})
        first = self.keyless(server, "A")
        wait_for("a second run", lambda: self.keyless(server, "A").status == 201 and self.runs() > 1)
        self.assertEqual(first.status, 201)

    def test_a_mistake_in_a_route_stops_the_start(self):
        for message, wrong in (("no route uses 'payOrder'", {"operations.payOrder.key-expression": "#body.id"}),
                               ("'order', but its route has 'id'",
                                {"operations.item.key-expression": "#parameters['order']"}),
                               ("several spellings", {"operations.direct.key-expression": "#path"})):
            with self.subTest(message):
                # The first database has recorded the correct key rules.
                source = self.db.source | {"database": self.Database().name, "create-schema": True}
                settings = wrong | {"datasources.primary": source}
                with self.assertRaisesRegex(Exception, message):
                    self.launch(self.stack, settings, connections=2)

    def test_the_start_warns_about_one_connection_and_an_idle_setting(self):
        self.assertTrue(self.server.has_logged("seems to have one connection"))
        server = self.launch(self.stack, {"operations.envelope.failure-expression": "#result.code != 0"})
        wait_for("the warning", lambda: server.has_logged("identify_failures"))

    def test_a_missing_fast_client_stops_the_start(self):
        with self.assertRaisesRegex(Exception, "no fast database client 'default'"):
            self.launch(self.stack, config={"is_fast": True})

    def test_sqlite_is_refused_by_name(self):
        with self.assertRaisesRegex(Exception, "does not support SQLite"):
            self.launch(self.stack, {"datasources.primary": {"url": "sqlite:shop.db", "create-schema": True}},
                        db_clients=[{"rdbms": "sqlite3", "filename": "shop.db"}])
