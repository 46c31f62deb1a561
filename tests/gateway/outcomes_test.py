#!/usr/bin/env python3
"""How a service says what happened, and what its replays keep."""
import gzip

from support import GatewayTest, main, order, route

SEAL = {"seal": {"keys": {"k1": {"secret": "0123456789abcdefghijklmnopqrstuvwxyz"}}}}
ADA, BOB = {"Cookie": "sid=ada"}, {"Cookie": "sid=bob"}


class Outcomes(GatewayTest):
    def retry_after(self, status: int, headers: dict) -> str:
        key = f"key-{self.service.runs}"
        self.answer(status, b"text", headers)
        self.assert_fresh(self.post(key), status)
        again = self.post(key)
        return again.problem or ("replayed" if again.get("Idempotency-Replayed") else "ran")

    def test_header_overrides_the_status(self) -> None:
        self.start(routes={"orders": route(keep_statuses="200", release_statuses="402")})
        for status in (200, 307, 402, 429, 500, 503):
            for value, result in {"not-executed": "ran", "Final": "replayed", "unknown": "outcome-unknown",
                                  "finale": "outcome-unknown"}.items():
                headers = {"Idempotency-Outcome": value, "Location": "/orders"}
                self.assertEqual(self.retry_after(status, headers), result, (status, value))

    def test_retry_of_an_unfinished_request_reaches_the_service(self) -> None:
        self.start(routes={"orders": route(keep_statuses="503")})
        for status in (409, 503):
            self.assertEqual(self.retry_after(status, {"Idempotency-Unfinished": "true"}), "ran", status)

    def test_a_relayed_unfinished_header_does_not_free_a_final_response(self) -> None:
        self.start()
        relayed = {"Idempotency-Unfinished": "true"}
        self.assertEqual(self.retry_after(200, relayed), "replayed")
        self.assertEqual(self.retry_after(503, relayed | {"Idempotency-Outcome": "final"}), "replayed")

    def test_refusal_with_retry_after(self) -> None:
        self.start()
        for status, result in {409: "ran", 423: "ran", 202: "replayed", 500: "replayed"}.items():
            self.assertEqual(self.retry_after(status, {"Retry-After": 1}), result, status)
        self.assertEqual(self.retry_after(409, {}), "replayed")
        self.start(routes={"orders": route(keep_statuses="409")})
        self.assertEqual(self.retry_after(409, {"Retry-After": 1}), "replayed")

    def test_time_out_of_a_handler_that_goes_on(self) -> None:
        self.answer(408)
        for _ in range(2):
            self.send_directly(order())
        self.assert_runs(2)
        for profile in "standard", "dtm":
            self.start(routes={"orders": route(wire_profile=profile, key_from_header="Idempotency-Key")})
            runs = self.service.runs
            for headers in {}, {"Retry-After": 1}:
                self.assertNotIn(self.retry_after(408, headers), ("ran", "replayed"))
            self.assert_runs(runs + 2)
        self.start(routes={"orders": route(release_statuses=408)})
        self.assertEqual(self.retry_after(408, {}), "ran")

    def test_new_session_learns_the_status_of_a_refusal(self) -> None:
        self.start(top=SEAL, store="sqlite")
        for status, shown in ((403, 403), (302, 302), (201, None)):
            self.answer(status)
            self.post(status, headers=ADA)
            again = self.post(status, headers=BOB)
            self.assert_problem(again, 409, "other-credential")
            self.assertEqual(again.json().get("original-status"), shown)

    def test_each_step_of_a_redirect_runs_once(self) -> None:
        steps = [("/v1/orders", 308, "http://shop.test/v2/orders"), ("/v2/orders", 307, "../v3/orders?a=1"),
                 ("/v3/orders?a=1", 201, "/orders/1")]
        for caller in ("credential-bound", "public"):
            self.start(routes={"orders": route("/**", caller)}, top=SEAL)
            responses = []
            for target, status, location in steps:
                self.answer(status, target.encode(), {"Location": location})
                responses.append(self.assert_fresh(self.post(target=target, headers=ADA), status))
                self.assertEqual(self.service.last.get("Idempotency-Key"), "k1")
            for (target, _, _), first in zip(steps, responses, strict=True):
                self.assert_replay(self.post(target=target, headers=ADA), first)
                self.assert_problem(self.post("k1", b"{}", ADA, target), 422, "mismatch")
                self.assert_problem(self.post(target=target, headers={"X-Tenant": "b"}), 409, "other-credential")
            self.assert_problem(self.post(target="/orders/1", headers=ADA), 422, "mismatch")

    def test_redirect_to_another_host(self) -> None:
        self.start(routes={"orders": route()})
        self.answer(308, b"", {"Location": "http://www.shop.test/orders"})
        self.assert_fresh(self.post(), 308)
        self.answer(201)
        self.assert_fresh(self.settled(headers={"Host": "www.shop.test"}))


class Replays(GatewayTest):
    def test_all_but_the_unsafe_headers(self) -> None:
        self.start(store="sqlite")
        kept = [(name, "1") for name in ("HX-Redirect", "Operation-Location", "X-Order-Id", "Mcp-Session-Id",
                                         "grpc-status", "Cache-Control", "X-Next-Page-Token", "X-Order-Id")]
        once = [(name, "secret-1") for name in ("Set-Cookie", "Authorization", "X-Auth-Token", "X-Refresh-Token",
                                                "X-CSRF-Token", "RateLimit", "Idempotency-Set-Cookie")]
        self.answer(201, b"", kept + once)
        for expected in (kept + once, kept):
            self.assertEqual([field for field in self.post().headers if field in kept + once], expected)
        for file in self.folder.glob("records.db*"):
            self.assertNotIn(b"secret-", file.read_bytes())

    def test_accepted_keeps_retry_after(self) -> None:
        self.start()
        self.answer(202, b"", {"Retry-After": 5})
        self.assertEqual([self.post().get("Retry-After") for _ in range(2)], ["5", "5"])
        self.assert_runs(1)

    def test_route_replays_cookies(self) -> None:
        self.start(routes={"login": route(caller="credential-bound", replay_cookies=True)}, top=SEAL,
                   store="sqlite")
        self.answer(302, b"", [("Set-Cookie", "sid=secret-1"), ("Set-Cookie", "csrf=2")])
        for _ in range(2):
            response = self.post(headers=ADA)
            self.assertEqual(response.all("Set-Cookie"), ["sid=secret-1", "csrf=2"])
            self.assertIsNone(response.get("Idempotency-Set-Cookie"))
        self.assertIsNone(self.post(headers=BOB).get("Set-Cookie"))
        self.assert_runs(1)
        for file in self.folder.glob("records.db*"):
            self.assertNotIn(b"secret-", file.read_bytes())

    def test_response_is_stored_compressed(self) -> None:
        self.start()
        body, accepts = b"tea " * 300_000, {"Accept-Encoding": "br, gzip;q=0.5"}
        self.answer(201, gzip.compress(body), {"Content-Encoding": "gzip"})
        first = self.post(headers=accepts)
        self.assertEqual(self.service.last.get("Accept-Encoding"), "gzip")
        self.assert_replay(self.post(headers=accepts), first)
        for headers in ({}, {"Accept-Encoding": "gzip;q=0.0"}):
            plain = self.post(headers=headers)
            self.assertTrue((plain.get("Content-Encoding"), plain.body) == (None, body))
        self.post("k2")
        self.assertEqual(self.service.last.get("Accept-Encoding"), "identity")

    def test_route_keeps_accept_encoding(self) -> None:
        self.start(routes={"orders": route(accept_encoding="keep")})
        self.post(headers={"Accept-Encoding": "br"})
        self.assertEqual(self.service.last.get("Accept-Encoding"), "br")


if __name__ == "__main__":
    main()
