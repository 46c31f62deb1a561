# SPDX-License-Identifier: Apache-2.0
"""What `atomic` must do in any database library. The route /pay inserts a row before its handler acts."""
import base64

from support import wait_for

SHORT_LEASE = {"lock-expire-millis": "5s", "budget-millis": "3s"}


class TransactionCases:
    statuses_after_a_lost_connection = (503,)

    def server_that_loses_a_connection(self):
        return self.server

    def assert_paid_once(self, path="/pay"):
        self.assert_replay(self.until_final(path), self.post(path))
        self.assertEqual(self.rows(), 1)

    def assert_rolled_back(self, answer, status):
        self.assertEqual((answer.status, self.rows()), (status, 0), answer.body)
        self.assert_paid_once()

    def test_the_record_has_the_operations_retention_seal_and_sender(self):
        key = base64.b64encode(bytes(range(32))).decode()
        server = self.launch(self.stack, {"record-expire-hours": 168, "seal.keys.k1.secret": key, "seal.current": "k1",
                                          "seal.required": True})
        self.key = "1"  # a key that can be guessed
        self.assert_replay(*(self.post("/pay", to=server, Authorization="Bearer ann") for _ in range(2)))
        self.assertIn("other-credential", self.post("/pay", to=server, Authorization="Bearer bob").body)
        self.assertEqual(self.db.sql("SELECT max(expire_time - update_time) FROM records"), [str(168 * 3_600_000)])
        self.assertEqual(self.rows(), 1)

    def test_an_exception_rolls_back(self):
        self.assert_rolled_back(self.post("/pay", "throw"), self.status_of_the_exception_handler)

    def test_a_server_error_rolls_back(self):
        self.assert_rolled_back(self.post("/pay", "status-503"), 503)

    def test_a_server_error_does_not_end_a_request_with_steps(self):
        self.assertIn("unfinished", self.post("/checkout", "status-500").body)
        self.assert_paid_once("/checkout")

    def test_the_body_of_a_client_error_is_not_logged(self):
        server = self.launch(self.stack)
        self.assertEqual(self.post("/pay", "status-402", to=server).status, 402)
        self.post("/pay", "throw", to=server, Idempotency_Key=self.key + "-next")
        wait_for("the next line of the log", lambda: server.has_logged("runtime_error"))
        self.assertFalse(server.has_logged("Rejection"))

    def test_a_refusal_rolls_back_and_is_replayed(self):
        self.assert_replay(self.post("/pay", "refuse"), self.post("/pay"), 402)
        self.assertEqual(self.rows(), 0)

    def test_a_client_error_rolls_back_and_frees_the_key(self):
        self.assert_rolled_back(self.post("/pay", "status-402"), 402)

    def test_an_error_that_is_declared_final_commits(self):
        self.assert_replay(self.post("/pay", "status-410"), self.post("/pay"), 410)
        self.assertEqual(self.rows(), 1)

    def test_a_retry_after_a_kill_pays_once_also_in_a_step(self):
        server = self.launch(self.stack, SHORT_LEASE)
        self.hold("/pay", to=server)
        self.hold("/checkout", to=server, Idempotency_Key=self.key + "-step")
        server.kill()
        self.assert_paid_once()
        self.key += "-step"
        self.assert_paid_once("/checkout")

    def test_a_killed_request_that_nobody_retries_is_resumed(self):
        (self.folder / "resume").touch()
        self.addCleanup((self.folder / "resume").unlink)
        settings = SHORT_LEASE | {"scheduler-interval-millis": 200}
        server = self.launch(self.stack, settings)
        self.hold("/checkout", to=server)
        server.kill()
        self.launch(self.stack, settings)
        wait_for("the resumed run", lambda: (self.folder / "runs").read_text().count(self.key) == 2)
        answer = self.until_final("/checkout")
        self.assertEqual((answer.status, answer.body, self.rows()), (201, "resumed", 1))

    def test_a_paused_owner_is_fenced_off(self):
        server = self.launch(self.stack, SHORT_LEASE)
        first = self.hold("/pay", to=server)
        with server.frozen():
            self.assert_paid_once()
        self.release()
        self.assertEqual((first.result().status, self.rows()), (503, 1))

    def test_a_lost_connection_lets_the_retry_run(self):
        first = self.hold("/pay", to=self.server_that_loses_a_connection())
        wait_for("the open transaction", self.db.cut_transactions)
        self.release()
        self.assertIn(first.result().status, self.statuses_after_a_lost_connection)
        self.assertEqual(self.rows(), 0)
        self.assert_paid_once()

    def test_a_connection_to_another_database_is_refused(self):
        other = self.Database()
        server = self.launch(self.stack, url=other.url)
        self.assertEqual(self.post("/pay", to=server).status, 503)
        source = other.source | {"database": other.name, "create-schema": True}
        self.launch(self.stack, {"datasources.primary": source})  # now it has a record table too
        self.assertEqual(self.post("/pay", to=server).status, 503)
        wait_for("the remedy", lambda: server.has_logged("connect to the database and schema"))
        self.assertEqual(other.sql("SELECT id FROM paid"), [])
        self.assert_paid_once()

    def test_claim_inside_stops_the_start(self):
        with self.assertRaisesRegex(Exception, "set claim: before"):
            self.launch(self.stack, {"operations.pay.claim": "inside"})

    def test_without_enforcement_each_request_commits(self):
        server = self.launch(self.stack, {"enforcement": "off"})
        self.assertEqual([self.post("/pay", to=server).status for _ in range(2)], [201, 201])
        self.assertEqual(self.rows(), 2)


class PostgresCases(TransactionCases):
    def notes(self, schema):
        """A deferred trigger notes the isolation level of each payment."""
        return self.db.sql(f"SELECT level FROM {schema}.notes WHERE id = '{self.key}'")

    def test_a_failed_commit_is_no_success(self):
        first = self.post("/pay", "bad-commit")
        self.assertIsNone(first.headers["Set-Cookie"])
        self.assert_rolled_back(first, 503)

    def test_an_ignored_error_is_no_success(self):
        answer = self.post("/pay", "swallow")
        self.assertIsNone(answer.headers["Retry-After"])
        self.assert_rolled_back(answer, 500)

    def test_a_caught_error_that_is_declared_reaches_the_client(self):
        self.assert_rolled_back(self.post("/pay", "swallow-and-say"), 201)

    def test_a_route_chooses_its_isolation_level(self):
        self.assertEqual(self.until_final("/serializable").status, 201)
        self.assertEqual(self.notes("public"), ["serializable"])

    def test_the_body_cannot_commit(self):
        self.assertGreaterEqual(self.post("/pay", "commit").status, 400)
        self.assertEqual(self.rows(), 0)

    def test_the_body_may_change_its_search_path(self):
        self.assert_replay(self.post("/pay", "tenant"), self.post("/pay"))
        self.assertEqual((self.notes("tenant"), self.notes("public")), (["read", "committed"], []))


class ReconnectCases:
    def test_a_write_on_a_new_connection_is_not_repeated(self):
        first = self.hold("/pay?anyway=1")
        wait_for("the open transaction", self.db.cut_transactions)
        self.release()
        self.assertIn("outcome-unknown", first.result().body)
        self.assertIn("outcome-unknown", self.post("/pay?anyway=1").body)
        self.assertEqual(self.rows(), 1)
