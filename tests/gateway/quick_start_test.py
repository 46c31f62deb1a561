#!/usr/bin/env python3
"""The gateway without a configuration file, and its default caller, `credential-bound`."""
from concurrent.futures import ThreadPoolExecutor

from support import NEBIS, RANDOM_KEY, GatewayTest, main, order, route
from wire import request

ADA, BOB = {"Authorization": "Bearer ada-secret"}, {"Authorization": "Bearer bob-secret"}


class QuickStart(GatewayTest):
    def quick(self, *more):
        return self.launch("--listen", "127.0.0.1:0", "--upstream", self.service.url, *more)

    def test_protects_post_and_patch_with_a_key(self):
        self.quick("--data", "shop.db")
        for method in ("POST", "PATCH"):
            first = self.assert_fresh(self.post(method, method=method))
            self.assert_replay(self.post(method, method=method), first)
            self.assert_problem(self.post(method, b'{"item":"jam"}', method=method), 422, "mismatch")
        self.assert_runs(2)
        self.assertTrue((self.folder / "shop.db").exists())

    def test_passes_everything_else(self):
        self.quick()
        for _ in range(2):
            self.assert_fresh(self.post(method="GET"))
            for method in ("POST", "PUT", "DELETE"):
                self.assert_fresh(self.post(None, method=method))
        self.assert_runs(8)
        self.assertTrue((self.folder / "nebis.db").exists())

    def test_reads_no_file_unless_asked(self):
        (self.folder / "nebis.yaml").write_text("nebis: [")
        self.quick()
        self.assert_fresh(self.post())

    def test_replays_after_a_kill(self):
        self.quick()
        first = self.assert_fresh(self.post(headers=ADA))
        self.gateway.kill()
        self.quick()
        self.assert_replay(self.post(headers=ADA), first)
        self.assert_problem(self.post(headers=BOB), 409, "other-credential")
        self.assert_runs(1)
        for file in self.folder.glob("nebis.db*"):
            self.assertNotIn(b"ada-secret", file.read_bytes())

    def test_fifty_at_once_through_two_gateways_run_once(self):
        gateways = [self.quick(), self.quick()]
        with ThreadPoolExecutor(50) as pool:
            responses = list(pool.map(lambda i: gateways[i % 2].exchange(order()), range(50)))
        self.assertLessEqual({response.problem for response in responses}, {None, "in-progress"})
        self.assertEqual({response.body for response in responses if not response.problem}, {b'{"run": 1}'})
        self.assert_runs(1)

    def assert_refused(self, place, *command):
        result = self.run_program(*command)
        self.assertEqual(result.returncode, 5, result.stderr)
        for text in "unknown|no setting has this name", place:
            self.assertRegex(result.stderr, text)

    def test_defaults_stop_the_start(self):
        demo = (NEBIS, "gateway", "--demo", "--listen", "127.0.0.1:0")
        self.assertNotEqual(self.run_program(*demo, "--defaults", "0.7").returncode, 0)
        self.assert_refused("NEBIS__IDEMPOTENT__DEFAULTS", "env", "NEBIS__IDEMPOTENT__DEFAULTS=0.7", *demo)
        for place, settings in ((r"nebis.yaml:\d+:\d+: .*defaults", {"top": {"defaults": 0.7}}),
                                (r"nebis.yaml:\d+:\d+: .*defaults",
                                 {"routes": {"orders": route(defaults="0.7")}})):
            self.configure(**settings)
            self.assert_refused(place, NEBIS, "gateway", "--config", "nebis.yaml")

    def test_a_reload_with_defaults_is_refused(self):
        self.start(routes={"orders": route()})
        first = self.assert_fresh(self.post())
        self.configure(routes={"orders": route(defaults="0.7")})
        self.assertFalse(self.gateway.reload())
        self.assert_logged("defaults")
        self.assert_replay(self.post(), first)

    def test_nothing_asks_for_defaults(self):
        self.start(store="sqlite")
        self.assertIsNone(self.gateway.admin("/healthz").get("Nebis-Warning"))
        for command in (["records", "list"], ["doctor"], ["selftest"], ["gateway", "--test"]):
            result = self.run_program(NEBIS, *command, "--config", "nebis.yaml")
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertNotIn("defaults", result.stdout + result.stderr, command)
        self.gateway.stop()
        self.assertNotIn("defaults", self.gateway.log())

    def test_demo(self):
        self.launch("--demo", "--listen", "127.0.0.1:0")
        first = self.assert_fresh(self.post())
        self.assert_replay(self.post(), first)
        self.assertEqual(self.get("/orders").json()["count"], 1)

    def test_malformed_keys(self):
        self.quick()
        for key in ("", "k" * 256, "caf\xe9", '"open'):
            self.assert_problem(self.post(key), 400, "key-invalid")
        self.assert_problem(self.post("a", headers={"idempotency-key": "b"}), 400, "key-invalid")
        self.assert_runs(0)

    def test_what_counts_as_the_same_request(self):
        self.quick()
        first = self.post("k1", b'{"a":1,"b":2}', target="/orders?x=1&y=2")
        self.assert_replay(self.post('"k1"', b'{ "b": 2, "a": 1.0 }', target="/orders?y=2&x=1"), first)
        for target in ("/orders?x=2&y=2", "/refunds?x=1&y=2"):
            self.assert_problem(self.post("k1", b'{"a":1,"b":2}', target=target), 422, "mismatch")

    def test_invalid_json_reaches_the_service_and_is_compared_by_bytes(self):
        self.quick()
        for key, body in enumerate([b'{"a":', b"\xff\xfe{\0}\0", b"", b"[" * 5000, b'{"a":1,"a":2}']):
            with self.subTest(body=body[:20]):
                first = self.assert_fresh(self.post(key, body))
                self.assertEqual(self.service.last.body, body)
                self.assert_replay(self.post(key, body), first)
                self.assert_problem(self.post(key, body + b"x"), 422, "mismatch")

    def test_post_without_a_body(self):
        self.quick()
        bare = request("POST", "/orders", {"Idempotency-Key": "k1"})
        first = self.assert_fresh(self.gateway.exchange(bare))
        self.assert_replay(self.gateway.exchange(bare), first)


class CredentialBound(GatewayTest):
    def assert_hidden(self):
        for headers in (BOB, {}):
            for body in (b'{"item":"tea"}', b"{}"):
                response = self.post("k1", body, headers)
                self.assert_problem(response, 409, "other-credential")
                self.assertNotIn("original-status", response.json())
        self.assert_problem(self.post("k1", b"{}", ADA), 422, "mismatch")
        self.assert_runs(1)

    def test_finished(self):
        self.start(store="sqlite")
        first = self.assert_fresh(self.post(headers=ADA))
        self.assertEqual(self.service.last.get("Authorization"), ADA["Authorization"])
        self.assert_hidden()
        self.assert_replay(self.post(headers=ADA), first)

    def test_in_progress(self):
        self.start(store="sqlite")
        gate = self.hold()
        first = self.begin(headers=ADA)
        self.assert_hidden()
        self.assert_problem(self.post(headers=ADA), 409, "in-progress")
        gate.set()
        self.assert_fresh(first.response())

    def test_another_credential_does_not_wait_for_the_response(self):
        self.start(routes={"orders": route(caller="credential-bound", duplicate_handler="wait", wait_millis="5m")})
        self.hold()
        self.begin(headers=ADA)
        self.assert_hidden()

    def test_unknown(self):
        self.start(store="sqlite")
        self.answer(504)
        self.post(headers=ADA)
        self.assert_hidden()
        self.assert_problem(self.post(headers=ADA), 409, "outcome-unknown")

    def test_done_but_not_stored(self):
        self.start(top={"max_response_bytes": 1000})
        self.answer(201, b"x" * 5000)
        self.post(headers=ADA)
        self.assert_hidden()
        self.assert_problem(self.post(headers=ADA), 409, "done-not-stored")

    def test_released_key_is_free_for_any_credential_and_body(self):
        self.start(store="sqlite")
        self.answer(401)
        self.assert_fresh(self.post("k1", b"{}", BOB), 401)
        self.answer(201, b"for Ada")
        first = self.assert_fresh(self.settled(headers=ADA))  # the lock is released just after the response
        self.assert_replay(self.post(headers=ADA), first)
        self.assert_problem(self.post("k1", b"{}", BOB), 409, "other-credential")

    def test_anonymous_response_is_not_shown_to_a_credential(self):
        self.start()
        self.assert_fresh(self.post())
        self.assert_problem(self.post(headers=ADA), 409, "other-credential")

    def test_cookies_count_if_there_is_no_other_credential(self):
        self.start()
        for key, name in enumerate(("Cookie", "X-Api-Key")):
            self.assert_fresh(self.post(key, headers={name: "sid=ada"}))
            self.assert_problem(self.post(key, headers={name: "sid=bob"}), 409, "other-credential")
        first = self.assert_fresh(self.post(RANDOM_KEY, headers=ADA | {"Cookie": "theme=dark"}))
        self.assert_replay(self.post(RANDOM_KEY, headers=ADA | {"Cookie": "theme=light"}), first)

    def test_named_cookie(self):
        self.start(callers={"session": {"type": "credential-bound", "cookie": "sid"}},
                   routes={"orders": route(caller="session")})
        first = self.assert_fresh(self.post(RANDOM_KEY, headers={"Cookie": "theme=dark; sid=ada"}))
        self.assert_replay(self.post(RANDOM_KEY, headers={"Cookie": "sid=ada; theme=light"}), first)
        for cookie in ("sid=bob", "xsid=ada"):
            self.assert_problem(self.post(RANDOM_KEY, headers={"Cookie": cookie}), 409, "other-credential")

    def test_named_header_for_the_default_route(self):
        self.start(callers={"credential-bound": {"header": "X-Session"}}, credential_secret="s" * 32)
        first = self.assert_fresh(self.post(headers={"X-Session": "ada"}))
        self.assert_replay(self.post(headers={"X-Session": "ada"}), first)
        self.assert_problem(self.post(headers={"X-Session": "bob"}), 409, "other-credential")

    def test_credential_named_in_connection_counts_as_absent(self):
        self.start()
        self.assert_fresh(self.post(headers=ADA))
        self.assert_problem(self.post(headers={**ADA, "Connection": "Authorization"}), 409, "other-credential")


if __name__ == "__main__":
    main()
