"""nebis-express on Express 4 and 5."""
import base64
import contextlib
import copy
import gzip
import json
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlencode

import support
from support import DISCONNECTED, HERE, installation, stage, suite


def express(url, package="express", **options):
    return [f"DATABASE_URL={url}", f"OPTIONS={json.dumps(options)}", *installation.NODE, HERE / "express_service.cjs",
            package]


class Express5(support.Package, support.OnPostgres):
    package = "express"

    @classmethod
    def command(cls):
        return express(support.postgres_url(), cls.package)

    def tearDown(self):
        stage.wait_for("all connections to return to the pool", lambda: self.state()["busy"] == 0)

    def assert_result(self, expected, rows, path="/check/entries", **query):
        """A handler must do the same with and without the gateway."""
        with self.subTest(path=path, **query):
            self.new_attempt()
            self.assert_response(self.send("POST", f"{path}?name={self.name}&{urlencode(query)}"), expected, "")
            self.assertEqual(self.state()["rows"], rows)
            self.new_attempt()
            self.assertEqual(self.post(path, **query).status, expected)
            self.assert_outcome("committed" if expected < 500 else "closed", rows)

    def test_every_style_of_query_joins(self):
        for then, rows in ("unawaited", 2), ("parallel", 10), ("callbacks", 3):
            self.assert_result(201, rows, then=then)
            self.assert_result(500, 0, then=then, throws=500)
            self.assert_result(422, 0, then=then, throws=422)

    def test_a_secret_is_found_in_every_spelling_and_nothing_else_is(self):
        for name, is_secret in ("_Pass-word_", True), ("-JWT", True), ("passwords", False), ("jxt", False):
            self.new_attempt()
            headers = self.headers("run", "POST", self.attempt, "/check/entries") | {
                "Nebis-Receipt-Secrets": "password,jwt,j.t,(", "Content-Type": "application/octet-stream"}
            body = json.dumps([{"note": "password"}] * 1000 + [{name: "hidden"}]).encode()
            self.assertEqual(self.send("POST", f"{support.suite.BASE}run?name={self.name}", headers, body).status, 201)
            self.assertEqual(self.assert_outcome("committed", 1)["body"] is None, is_secret, name)

    def test_the_context_is_restored(self):
        self.assert_result(500, 0, "/lost-context", then="fail")
        self.new_attempt()
        self.assert_response(self.post("/events", body=bytes(1 << 20)), 500, "rolled-back")
        self.assert_outcome("closed", 0)

    def test_a_late_query_runs_only_after_a_commit(self):
        for then in "late", "late-client", "other-pool-late":
            for query, result, rows in (({}, "ran", 2), ({"status": 500}, "ReceiptError", 0),
                                        ({"throws": 429}, "ReceiptError", 0)):
                self.new_attempt()
                self.post(then=then, **query)
                other = copy.copy(self)
                other.new_attempt()
                with other.waiting(status=500):  # it may have the same connection
                    self.control("release")
                    self.assertEqual(stage.wait_for("the query", lambda: self.state().get("late")), result)
                self.assertEqual(self.state()["rows"], rows)

    def test_more_requests_than_connections_stay_apart(self):
        def order(status):
            client = copy.copy(self)
            client.new_attempt()
            client.post(then="callbacks", status=status)
            return client.state()["rows"]

        with ThreadPoolExecutor(12) as threads:
            self.assertEqual(list(threads.map(order, [201, 500] * 12)), [3, 0] * 12)

    def test_a_caught_database_error_is_no_success(self):
        self.assert_result(409, 0, then="caught", status=409)
        self.assert_result(500, 0, then="caught")
        self.assert_logged("the handler answered with success")

    def test_a_refusal_keeps_the_writes_of_earlier_middleware(self):
        self.assert_result(401, 1, "/counted", throws=401)
        self.assert_result(409, 1, "/counted", then="caught", status=409)

    def test_savepoints_work(self):
        self.assert_result(201, 1, then="sql", sql="SAVEPOINT a; DELETE FROM entry; ROLLBACK TO a; DO $$BEGIN END;$$")

    def test_callbacks_run_only_after_a_commit(self):
        self.assert_result(201, 2, then="after-commit")
        self.assert_result(422, 0, then="after-commit", throws=422)
        self.assert_result(503, 0, then="after-commit", status=503)

    def test_a_write_through_another_pool_holds_the_key(self):
        self.assert_result(201, 2, then="other-pool")
        self.assert_result(500, 0, then="other-pool-read", throws=500)
        self.assert_result(500, 1, then="other-pool-outside", throws=500)
        for path in "/check/entries", "/unwrapped":
            self.new_attempt()
            self.assertEqual(self.post(path, then="other-pool", throws=500).status, 500)
            self.assert_outcome("unsigned", 1)

    def test_only_the_handlers_own_write_keeps_the_key(self):
        for path, query, denial in (("/check/entries", {"status": 429}, None), ("/counted", {"throws": 429}, "none"),
                                    ("/check/entries", {"then": "caught", "status": 429}, "none"),
                                    ("/check/entries", {"then": "other-pool", "throws": 429}, None)):
            self.new_attempt()
            self.assertEqual(self.post(path, **query).headers["Nebis-Receipt-Writes"], denial, query)
            self.assertEqual(suite.receipt_headers(self.decide()).get("nebis-receipt-writes"), denial, query)

    def test_a_write_can_leave_the_transaction(self):
        self.assert_result(500, 1, then="outside", throws=500)

    def test_a_burst_leaves_a_connection_for_work_outside(self):
        with ThreadPoolExecutor(8) as threads:
            responses = threads.map(self.send, ["POST"] * 8, [f"/check/entries?name={self.name}&then=slow-outside"] * 8)
            self.assertEqual([response.status for response in responses], [201] * 8)
        self.assertEqual(self.state()["rows"], 16)

    def test_a_failed_query_leaves_no_advisory_lock(self):
        for query in {"status": 500, "releases": 1}, {"status": 409, "releases": 1}, {"status": 409}:
            self.assert_result(query["status"], 0, then="failure-under-lock", **query)
            # The pool hands out the connection that it got back last.
            self.assertEqual(self.sql("SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()"),
                             [])
        stage.wait_for("the locks", lambda: not self.sql("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'"))

    def test_an_error_after_the_response_changes_nothing(self):
        self.assert_result(201, 1, then="fail-after-response")

    def test_a_cursor_is_refused(self):
        self.assert_refused("Use a plain query", then="cursor")
        self.assert_refused("Use a plain query", then="caught-cursor", status=400)

    def test_an_unwrapped_handler_joins_and_is_reported(self):
        self.post("/unwrapped")
        self.assert_outcome("committed", 1)
        self.assert_refused("/unwrapped runs in one transaction only behind the gateway", "/unwrapped", then="fail")

    def test_a_refusal_is_reported_only_if_the_gateway_changes_it(self):
        self.assert_response(self.post("/private"), 302, "committed")
        self.new_attempt()
        self.post("/unwrapped-refusal", then="caught", status=409)
        self.assert_outcome("committed", 0)
        self.assert_logged("/unwrapped-refusal runs in one transaction")
        self.assertFalse(self.service.has_logged("/private runs in one transaction"))

    def test_a_broken_or_oversized_stream_rolls_back(self):
        for then in "broken-stream", "long-stream":
            self.new_attempt()
            self.assertRaises(DISCONNECTED, self.post, then=then)
            self.assert_outcome("closed", 0)
        self.assert_logged("exceeded 16 MiB")

    def test_write_head_is_recorded(self):
        response = self.post(then="write-head")
        self.assertEqual((response.status, response.headers.get_all("X-Own"), response.body), (202, ["1", "2"], b"hi"))
        self.assertIn(["X-Own", "2"], self.decide()["headers"])

    def test_a_compressed_body_matches_its_headers(self):
        headers = self.headers("run", "POST", self.attempt, "/compressed") | {"Accept-Encoding": "gzip"}
        for path in "/compressed", suite.BASE + "run":
            self.assertEqual(gzip.decompress(self.send("POST", path + "?name=a", headers, b"tea").body), b"tea")
        receipt = self.decide()
        self.assertIn(["Content-Encoding", "gzip"], receipt["headers"])
        self.assertEqual(gzip.decompress(base64.b64decode(receipt["body"])), b"tea")


class Express4(Express5):
    package = "express4"


class Settings(support.Fixture):
    @classmethod
    def command(cls):
        cls.database = support.postgres_url()
        return express(cls.database, timeoutMillis=100)

    def test_a_handler_without_a_response_is_rolled_back(self):
        self.assertRaises(DISCONNECTED, self.post, then="wait")
        self.assert_outcome("closed", 0)
        self.assert_logged("raise timeoutMillis")

    def test_a_full_pool_answers_questions_and_keeps_its_time_limit(self):
        self.service, self.url = self.launch(["CONNECT_MILLIS=2000", *express(self.database)])
        for _ in range(2):  # a request that gave up must neither take nor add a place
            with contextlib.ExitStack() as stack:
                for other in map(copy.copy, [self] * 3):
                    other.new_attempt()
                    stack.enter_context(other.waiting())
                self.new_attempt()
                self.assert_response(self.post(), 503, "failed")
                self.assert_outcome("closed", 0)
        self.assert_logged("connectionTimeoutMillis")

    def test_a_mounted_application_is_refused(self):
        self.service, self.url = self.launch(["MOUNTED=1", *express(self.database)])
        self.assert_response(self.post(), 503, "failed")
        self.assert_logged("outermost application")

    def test_without_a_secret_nothing_is_accepted(self):
        self.service, self.url = self.launch(express(self.database, secret=""))
        self.secret = ""
        self.assert_response(self.post(), 403, "bad-signature")

    def test_wrong_options_stop_the_start(self):
        for options, reason in ({"secret": "short"}, "32 bytes"), ({"retention": 1}, "Unknown option retention"):
            with self.assertRaisesRegex(stage.SceneError, f"ReceiptError: .*{reason}"):
                self.launch(express(self.database, **options))
