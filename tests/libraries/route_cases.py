# SPDX-License-Identifier: Apache-2.0
"""What a protected route of any server must do."""
import gzip
import json
import subprocess
from pathlib import Path

from support import HOST, PROGRAMS, wait_for


class RouteCases:
    path_at_shutdown = "/orders"

    def by_content(self, **headers):
        return self.post("/by-id", body=json.dumps({"id": self.key}), Content_Type="application/json",
                         Idempotency_Key="", **headers)

    def upload(self, boundary, text, path="/orders", **headers):
        part = f"--{boundary}\r\nContent-Disposition: form-data; name="
        body = f'{part}"id"\r\n\r\n{self.key}\r\n{part}"file"; filename="a.txt"\r\n\r\n{text}\r\n--{boundary}--\r\n'
        return self.post(path, body=body, Content_Type=f"multipart/form-data; boundary={boundary}", **headers)

    def assert_passes(self, *command):
        run = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)

    def test_the_cases_of_every_entry_point_pass(self):
        (self.folder / "senders").touch()
        self.addCleanup((self.folder / "senders").unlink)
        server = self.launch(self.stack, {"duplicate-handler": "wait", "wait-millis": "30s"})
        self.assert_passes(Path(__file__).resolve().parents[1] / "bindings/sender_cases.py", str(server.port))

    def test_the_conformance_command_passes(self):
        server = self.launch(self.stack, {"http.documentation-url": "https://shop.example/keys"})
        self.assert_passes(PROGRAMS / "nebis", "conformance", f"http://{HOST}:{server.port}/users",
                           "-H", "X-Login: ann", "--other-credential", "X-Login: bob")

    def test_a_replay_has_the_headers_but_no_cookie(self):
        first, again = self.post(), self.post()
        self.assert_replay(first, again)
        for answer in first, again:
            self.assertEqual(answer.headers["X-Order-Id"], json.loads(first.body))
            types = [kind.split(";")[0] for kind in answer.headers.get_all("Content-Type")]
            self.assertEqual(types, ["application/json"])
        self.assertIn("cart=empty", first.headers["Set-Cookie"])
        self.assertIsNone(again.headers["Set-Cookie"])

    def test_another_request_or_no_key_is_refused(self):
        answers = self.post(), self.post(body="coffee"), self.post("/orders?a=1"), self.post(Idempotency_Key="")
        self.assertEqual([answer.status for answer in answers], [201, 422, 422, 400])

    def test_the_http_settings_apply(self):
        server = self.launch(self.stack, {"http.mismatch-status": 409, "max-request-bytes": 2000})
        statuses = [self.post(body=body, to=server).status for body in ("tea", "coffee", "a" * 3000)]
        self.assertEqual(statuses, [201, 409, 413])

    def test_a_concurrent_duplicate_is_in_progress(self):
        first = self.hold("/orders")
        self.assertIn("in-progress", self.post().body)
        self.release()
        self.assert_replay(first.result(), self.post())

    def test_an_exception_blocks_the_key(self):
        self.assertIn("outcome-unknown", self.post(action="throw").body)
        self.assertIn("outcome-unknown", self.post().body)

    def test_a_refusal_is_replayed(self):
        self.assert_replay(self.post(action="refuse"), self.post(), 402)

    def test_409_with_retry_after_runs_again(self):
        self.assertEqual((self.post(action="status-409").status, self.post().status), (409, 201))

    def test_no_status_means_200(self):
        self.assert_replay(self.post(action="no-status"), self.post(), 200)

    def test_an_encoded_path_and_a_chunked_body_work(self):
        self.assert_replay(self.post("/orders/green%20tea"), self.post("/orders/green%20tea", body=iter([b"t", b"ea"])))

    def test_a_compressed_body_works(self):
        self.assert_replay(self.post(body=gzip.compress(b"tea"), Content_Encoding="gzip"), self.post())

    def test_a_key_from_the_content_survives_a_new_connection(self):
        self.assert_replay(self.by_content(), self.by_content())

    def test_two_sessions_stay_apart(self):
        self.assert_replay(self.by_content(Cookie="JSESSIONID=ann; a=1"), self.by_content(Cookie="a=1; JSESSIONID=ann"))
        self.assertIn("other-credential", self.by_content(Cookie="JSESSIONID=bob; a=1").body)

    def test_two_tokens_stay_apart(self):
        self.assertEqual(self.by_content(Authorization="Bearer ann").status, 201)
        self.assertIn("other-credential", self.by_content(Authorization="Bearer bob").body)

    def test_each_caller_has_its_own_keys(self):
        ann, bob = self.post("/users", X_Login="ann"), self.post("/users", X_Login="bob")
        self.assert_replay(ann, self.post("/users", X_Login="ann", Authorization="Bearer renewed"))
        self.assertEqual((bob.status, self.runs()), (201, 2))

    def test_uploads_are_compared_by_their_parts(self):
        large = "a" * 200_000
        self.assert_replay(self.upload("aa", large), self.upload("bb", large))
        self.assertEqual(self.upload("aa", large + "b").status, 422)

    def test_a_key_can_name_a_field_of_an_upload(self):
        self.assert_replay(*(self.upload(boundary, "one", "/by-id", Idempotency_Key="") for boundary in ("aa", "bb")))

    def test_a_stream_reaches_its_caller_and_does_not_run_again(self):
        self.assertEqual(self.post(action="stream").body, "streamed")
        self.assertIn("done-not-stored", self.post().body)

    def test_a_shutdown_lets_a_running_request_end(self):
        server = self.launch(self.stack)
        first = self.hold(self.path_at_shutdown, to=server)
        server.process.terminate()
        wait_for("the server to refuse requests", lambda: self.post(to=server).status in (0, 503))
        self.release()
        self.assert_replay(first.result(), self.post(self.path_at_shutdown))
        self.assertEqual(server.process.wait(120), 0)


class DrogonCases(RouteCases):
    path_at_shutdown = "/nested"  # it calls a wrapped function after the signal

    def test_a_custom_error_status_is_sent_and_rolls_back(self):
        self.assert_rolled_back(self.post("/pay", "custom"), 460)

    def test_fifty_requests_wait_on_one_loop(self):
        futures = [self.threads.submit(self.post, action="wait", Idempotency_Key=f"{self.key}-{i}") for i in range(50)]
        wait_for("all handlers to start", lambda: self.runs() == 50)
        self.release()
        self.assertEqual({future.result().status for future in futures}, {201})

    def test_neither_a_blocking_handler_nor_a_transaction_holds_the_loop(self):
        held = self.hold("/blocking"), self.hold("/pay")
        self.assertEqual(self.post().status, 201)
        self.release()
        self.assert_replay(held[0].result(), self.post("/blocking"))
        self.assert_replay(held[1].result(), self.post("/pay"))

    def test_handlers_that_block_on_a_row_or_a_connection_do_not_freeze_the_server(self):
        self.db.sql("INSERT INTO paid VALUES ('stock', 1)")
        futures = [self.threads.submit(self.post, path, Idempotency_Key=f"{self.key}-{i}")
                   for i in range(16) for path in ("/stock", "/login")]
        self.assertEqual({future.result().status for future in futures}, {201})

    def test_a_controller_passes_its_path_parameter(self):
        first = self.post("/items/7")
        self.assertTrue(json.loads(first.body).startswith("7:"))
        self.assert_replay(first, self.post("/items/7"))

    def test_a_sudden_quit_does_not_crash_or_repeat_a_request(self):
        server = self.launch(self.stack, {"limits.drain-timeout-millis": 100})
        self.hold("/orders", to=server)
        self.post("/quit", to=server)
        self.assertEqual(server.process.wait(120), 0)
        self.assertEqual((self.post().status, self.runs()), (409, 1))
