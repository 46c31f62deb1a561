"""The watching form of nebis-express, on each database layer."""
import copy
import secrets
from urllib.parse import urlencode

import support
from support import HERE, installation, stage


def service(framework, layer, port=None, login="app:app-secret"):
    """The layer connects to `port`, if it is given."""
    installation.run(support.ROOT / "tools/npm-install", HERE / "layers")
    own_port, name = support.strict_postgres_database()
    return [f"DATABASE_URL=postgres://{login}@127.0.0.1:{port or own_port}/{name}",
            f"OWNER_URL=postgres://admin:admin-secret@127.0.0.1:{own_port}/{name}", *installation.NODE,
            HERE / "node_watching_service.cjs", framework, layer]


class Cases(support.WatchingOnPostgres):
    @classmethod
    def command(cls):
        return service(cls.framework, cls.layer)

    def test_a_refused_login_stops_the_start(self):
        with self.assertRaisesRegex(stage.SceneError, "password authentication failed"):
            self.launch(service(self.framework, self.layer, login="app:wrong"))

    def test_a_failure_outside_the_requests_context_holds_the_key(self):
        self.assert_result(500, "unsigned", 1, "/lost-context")
        self.assert_logged("has failed outside its request's context")

    def test_several_transactions_commit_at_once(self):
        self.assert_result(201, "committed", 3, write="parallel")

    def test_a_write_through_another_pool_is_seen(self):
        self.assert_result(500, "unsigned", 1, write="other-pool", after="fail")

    def test_a_response_inside_the_transaction_is_stored_only_after_the_commit(self):
        self.assertEqual(self.post("/inside").status, 201)
        self.assert_outcome("committed", 1)
        self.new_attempt()
        self.assertEqual(self.post("/inside", after="wait").status, 201)
        self.assert_outcome("unsigned", 0)
        self.control("release")
        stage.wait_for("the commit", lambda: self.state()["rows"])

    def test_a_transaction_that_fails_after_its_success_may_be_tried_again(self):
        self.assertEqual(self.post("/inside", after="fail-and-retry", status=202).status, 202)
        self.assert_outcome("committed", 0)
        self.control("release")
        self.assertEqual(stage.wait_for("the write", lambda: self.state().get("late")), "ran")
        self.assertEqual(self.state()["rows"], 1)

    def test_a_declaration_after_the_handler_is_refused(self):
        for path in "/late-declaration", "/mounted/late":
            self.new_attempt()
            self.assertEqual(self.post(path).status, 500)
            self.assert_outcome("closed", 0)
        self.assert_result(500, "unsigned", 1, "/mounted/early", after="fail")

    def test_a_late_write_runs_only_if_no_retry_follows(self):
        for status, result in (201, "ran"), (404, "ran"), (429, "refused"), (500, "refused"):
            self.new_attempt()
            self.post(write="none", after="late", status=status)
            self.decide()
            self.control("release")
            self.assertEqual(stage.wait_for("the write", lambda: self.state().get("late")), result)
            self.assertEqual(self.state()["rows"], int(result == "ran"))

    def test_a_session_store_counts_only_after_a_success(self):
        self.assert_result(503, "closed", 1, write="none", status=503, session=1)
        self.assert_result(503, "closed", 1, "/late-session", write="none", status=503, session=1)
        self.new_attempt()
        self.assertEqual(self.post(write="none", session=1).headers["Idempotency-Outcome"], "final")

    def test_a_time_out_of_the_pool_is_a_transient_failure(self):
        self.url = self.launch(["POOL_TIMEOUT=1000", *self.command()])[1]
        self.new_attempt()
        response = self.post(body=b'{"errors": [{}]}', write="pool-is-full", status=200)
        self.assertEqual((response.status, response.headers["Idempotency-Outcome"]), (200, "not-executed"))

    def test_effects_begin_while_transactions_fill_the_pool(self):
        statuses = self.in_parallel(12, lambda client, _: client.post("/check/marked", then="slow-effect").status)
        self.assertEqual(statuses, [201] * 12)


class WatchedPg(Cases):
    framework, layer = "express", "pg"

    def test_every_style_of_query_is_seen(self):
        for write in "callbacks", "unawaited", "cursor":
            self.assert_result(201, "committed", 1, write=write)
            self.assert_result(500, "unsigned", 1, write=write, after="fail")

    def test_a_read_that_the_client_gives_up_is_a_transient_failure(self):
        response = self.post(body=b'{"errors": [{}]}', write="timed-out", sql="SELECT pg_sleep(60)", status=200)
        self.assertEqual((response.status, response.headers["Idempotency-Outcome"]), (200, "not-executed"))

    def test_a_success_after_an_abandoned_write_is_not_passed_on(self):
        slow = f"INSERT INTO entry (name) SELECT '{self.name}' FROM pg_sleep(1)"
        self.assert_response(self.post(write="timed-out", sql=slow, status=202), 503, "rolled-back")
        self.assert_outcome("closed", 0)
        self.assertEqual(self.send("POST", "/check/entries?" + urlencode(
            {"name": self.name, "write": "timed-out", "sql": slow, "status": 202})).status, 202)
        stage.wait_for("the write without a receipt", lambda: self.state()["rows"])

    def test_an_abandoned_write_may_be_sent_again(self):
        self.assert_response(self.post(write="timed-out-once", status=202), 202, "committed")
        self.assert_outcome("committed", 1)

    def test_cancelling_a_statement_is_no_write(self):
        self.assert_result(500, "closed", 0, write="none", after="sql-and-fail", sql="SELECT pg_cancel_backend(0)")

    def test_a_closed_attempt_cannot_use_a_cursor(self):
        self.assert_outcome("closed", 0)
        self.assert_response(self.post(write="cursor"), 503, "duplicate")
        self.assert_outcome("closed", 0)

    def test_callbacks_that_wait_for_the_pool_keep_their_request(self):
        def order(client, number):
            client.post(write="callbacks" if number % 2 else "none", after="fail")
            return client.decide()["outcome"]

        self.assertEqual(self.in_parallel(24, order), ["closed", "unsigned"] * 12)

    def test_bluebird_without_its_hooks_counts_as_external(self):
        def order(client, _):
            client.post(write="bluebird", after="fail")
            return client.decide()["outcome"], client.state()["rows"]

        self.assertEqual(self.in_parallel(20, order), [("unsigned", 1)] * 20)
        self.assertEqual(self.service.log.read_text().count("Bluebird.config({ asyncHooks: true })"), 1)
        self.assert_result(500, "unsigned", 0, write="bluebird-only", after="fail")
        hooked = copy.copy(self)
        hooked.service, hooked.url = self.launch(["ASYNC_HOOKS=1", *self.command()])
        self.assertEqual(hooked.in_parallel(20, order), [("unsigned", 1)] * 20)
        hooked.assert_result(500, "closed", 0, write="bluebird-only", after="fail")

    def test_a_server_that_is_down_does_not_stop_the_start(self):
        self.url = self.launch(service(self.framework, self.layer, stage.reserve_port(self.stack)))[1]
        self.assert_response(self.signed("table", "GET"), 503, "failed")

    def test_a_long_stream_passes(self):
        self.assertEqual(len(self.post(then="long-stream").body), 17 << 20)
        self.assert_outcome("unsigned", 1)

    def test_an_object_whose_statements_are_not_seen_stops_the_start(self):
        with self.assertRaisesRegex(stage.SceneError, "ReceiptError: .*writes would go unnoticed"):
            self.launch(["UNSEEN=1", *self.command()])


class WatchedSequelize(Cases):
    framework, layer = "express4", "sequelize"


class WatchedKnex(Cases):
    framework, layer = "express", "knex"

    def test_the_middleware_uses_the_tunnel_and_a_new_token(self):
        user, token = "user_" + secrets.token_hex(4), self.folder / "token"
        support.as_postgres_admin(f"CREATE ROLE {user} LOGIN PASSWORD 'first' IN ROLE app")
        token.write_text("first")
        self.url = self.launch([f"TOKEN_FILE={token}", *service(self.framework, self.layer, login=user)])[1]
        self.assert_result(201, "committed", 1)
        token.write_text("second")
        support.as_postgres_admin(f"ALTER ROLE {user} PASSWORD 'second'")
        support.as_postgres_admin("DO $$ BEGIN PERFORM pg_terminate_backend(pid, 60000) FROM pg_stat_activity "
                                  f"WHERE usename = '{user}'; END $$")
        stage.wait_for("a new connection", lambda: self.signed("table", "GET").status == 200)
        self.assert_result(201, "committed", 1)


class WatchedTypeormUnderNest(Cases):
    framework, layer = "nest", "typeorm"


class FurtherSequelize7(Cases):
    framework, layer = "express", "sequelize7"


class FurtherDrizzle(Cases):
    framework, layer = "express", "drizzle"


class FurtherMikroOrm(Cases):
    framework, layer = "express", "mikroorm"


class FurtherPrisma(support.Fixture):
    assert_result, in_parallel = support.Watching.assert_result, support.Watching.in_parallel

    @staticmethod
    def command():
        folder = HERE / "prisma"
        installation.run(support.ROOT / "tools/npm-install", folder)
        # Generating a client needs no schema engine, which Prisma would otherwise download.
        installation.run("env", "PRISMA_SCHEMA_ENGINE_BINARY=/bin/true", "CHECKPOINT_DISABLE=1",
                         folder / "node_modules/.bin/prisma", "generate", "--schema", folder / "schema.prisma")
        return [f"PRISMA={HERE / 'prisma_writes.cjs'}", *service("express", "pg")]

    def test_only_its_use_counts_as_external(self):
        def order(client, _):
            client.post(write="prisma", after="fail")
            return client.decide()["outcome"], client.state()["rows"]

        self.assert_result(500, "closed", 0, then="fail")
        self.assert_result(201, "committed", 1, write="prisma")
        self.assertEqual(self.in_parallel(20, order), [("unsigned", 1)] * 20)
        self.assertEqual(self.service.log.read_text().count("has used Prisma"), 1)

    def test_a_closed_attempt_cannot_write(self):
        self.assert_outcome("closed", 0)
        self.assert_response(self.post(write="prisma"), 503, "duplicate")
        self.assert_outcome("closed", 0)


del Cases
