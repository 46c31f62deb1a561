#!/usr/bin/env python3
"""Which route a request gets, and the settings of a route."""
from support import GatewayTest, eventually, main, order, route
from wire import request


class Matching(GatewayTest):
    def test_key_is_required_and_other_requests_pass(self):
        self.start(routes={"orders": route()}, top={"http": {"documentation_url": "https://shop.test/keys"}})
        missing = self.post(None)
        self.assert_problem(missing, 400, "key-missing")
        self.assertEqual(missing.get("Link"), '<https://shop.test/keys#key-missing>; rel="describedby"')
        for _ in range(2):
            self.assert_fresh(self.post(None, target="/orders/1"))
            self.assert_fresh(self.post(None, method="PUT"))

    def test_no_route_and_no_default_upstream(self):
        self.start(upstreams={"shop": {"urls": self.service.url}}, routes={"orders": route(upstream="shop")})
        self.assert_fresh(self.post())
        self.assert_problem(self.get("/other"), 404, "not-found")

    def test_most_specific_route_wins(self):
        self.start(routes={"all": route("/**"), "rest": route("/a/**"), "one": route("/a/{id}"), "exact": route("/a/b"),
                           "open": {"paths": "/a/open", "protect": False},
                           "host": route("/**", hosts="*.eu.test")})
        cases = [("/x", "a.test", "all"), ("/a/b/c", "a.test", "rest"), ("/a/7", "a.test", "one"),
                 ("/a/b", "a.test", "exact"), ("/a/open", "a.test", "open"), ("/a/b", "Shop.EU.test:8080", "host"),
                 ("/a/b", "shop.eu.test.", "host"), ("/a/b", "xeu.test", "exact")]
        for count, (target, host, name) in enumerate(cases, 1):
            self.assert_fresh(self.post(count, target=target, headers={"Host": host}))
            self.assertEqual(self.gateway.access_log(count)[-1]["route"], name, (target, host))

    def test_no_spelling_of_a_path_avoids_protection(self):
        self.start(routes={"pay": route("/orders/{id}/pay"), "open": {"paths": "/static/**", "protect": False}})
        for key, target in enumerate([
            "/orders/1/pay/", "/ORDERS/1/Pay", "/%6Frders/1/pay", "//orders//1/pay", "/orders/1/./pay",
            "/x/../orders/1/pay", "/orders/1/x/%2e%2e/pay", "/orders%2F1%2fpay", "/orders/a%2Fb/pay",
            "/orders;v=1/1/pay;jsessionid=2", "/orders/1/pay?x=/y", "/orders/1/pay?", "/../orders/1/pay",
            "/static/../orders/1/pay", "/static/..;/orders/1/pay", "/static/..%2Forders/1/pay", "/orders\\1\\pay",
            "/orders/1/pay#part", "http://shop.test/orders/1/pay",
        ]):
            with self.subTest(target):
                before = self.service.runs
                self.assertEqual(self.post(None, target=target).status, 400)
                first = self.post(key, target=target)
                if "#" in target or "\\" in target and first.status == 400:
                    self.assertEqual(self.service.runs, before)
                    continue
                self.assert_replay(self.post(key, target=target), self.assert_fresh(first))
                self.assertEqual(self.service.last.target.removeprefix("http://shop.test"),
                                 target.removeprefix("http://shop.test"))

    def test_path_that_could_mean_two_routes_is_refused(self):
        self.start(routes={"one": route("/a/{id}"), "two": route("/a/{id}/b")})
        self.assert_problem(self.post(target="/a/1%2Fb"), 400, "bad-request")
        self.assert_runs(0)

    def test_paths_that_a_service_may_tell_apart_share_no_response(self):
        self.start()
        for key, targets in enumerate([("/files/abc", "/files/ABC"), ("/f/a%2Fb", "/f/a/b"), ("/f;v=1", "/f;v=2")]):
            with self.subTest(targets):
                self.assert_fresh(self.post(key, target=targets[0]))
                self.assert_problem(self.post(key, target=targets[1]), 422, "mismatch")

    def test_method_override(self):
        self.start(routes={"cancel": route(methods="DELETE")})
        override = {"X-HTTP-Method-Override": "DELETE"}
        self.assert_problem(self.post(None, headers=override), 400, "key-missing")
        first = self.assert_fresh(self.post(headers=override))
        self.assert_replay(self.post(headers=override), first)

    def test_each_listed_host_has_its_own_keys(self):
        self.start(routes={"orders": route(hosts=["a.test", "b.test", "*.c.test"])})
        for host in ("a.test", "b.test", "x.c.test", "y.c.test"):
            first = self.assert_fresh(self.post(headers={"Host": host}))
            self.assert_replay(self.post(headers={"Host": host.upper() + ":80"}), first)

    def test_host_of_an_absolute_target_counts(self):
        self.start(routes={"orders": route(hosts="a.test")})
        self.assertEqual(self.post(None, target="http://a.test/orders", headers={"Host": "b.test"}).status, 400)
        self.post(None, target="http://b.test/orders", headers={"Host": "a.test"})
        self.assertNotIn("a.test", [message.get("Host") for message in self.service.requests])


class Keys(GatewayTest):
    def test_expression(self):
        self.start(routes={"pay": route("/orders/{id}/pay", key_expression="#parameters['id'] + ':' + #request.item")})
        first = self.assert_fresh(self.post(None, target="/orders/Ab/pay"))
        self.assertIn("Ab:tea", self.service.last.get("Idempotency-Key"))
        self.assert_replay(self.post("ignored", target="/orders/Ab/pay"), first)
        self.assert_fresh(self.post(None, target="/orders/ab/pay"))
        self.assert_problem(self.post(None, b"{}", target="/orders/1/pay"), 400, "key-missing")

    def test_key_from_the_body_adds_no_header(self):
        self.start(routes={"orders": route(key_expression="#request.id")})
        self.assert_fresh(self.post(None, b'{"id":"1\\r\\nX-Admin: 1"}'))
        self.assertIsNone(self.service.last.get("X-Admin"))

    def test_another_header_and_an_optional_key(self):
        self.start(routes={"orders": route(key_from_header="X-Event-Id", key_required=False)})
        first = self.assert_fresh(self.post(None, headers={"X-Event-Id": "e1"}))
        self.assert_replay(self.post(None, headers={"X-Event-Id": "e1"}), first)
        self.assert_fresh(self.post(None))
        self.assert_fresh(self.post(None))

    def test_one_time_tokens(self):
        self.start(routes={"orders": route(caller="api-key", token_path="/orders/token")},
                   top={"token": {"keys": {"k1": {"secret": "0123456789abcdefghijklmnopqrstuvwxyz"}}}})
        ada, bob = {"X-Api-Key": "ada"}, {"X-Api-Key": "bob"}
        self.assert_problem(self.get("/orders/token"), 401, "unauthenticated")
        issued = self.get("/orders/token", ada)
        self.assertEqual(issued.get("Cache-Control"), "no-store")
        self.assertEqual((issued.json()["header"], issued.json()["expires_in"]), ("X-Idempotent-Token", 1800))
        token = {"X-Idempotent-Token": issued.json()["token"]}
        self.assert_problem(self.post(None, headers=bob | token), 403, "token-foreign")
        self.assert_problem(self.post(None, headers=ada | {"X-Idempotent-Token": "invented"}), 400, "token-unknown")
        self.assert_problem(self.post(None, headers=ada), 400, "key-missing")
        first = self.assert_fresh(self.post(None, headers=ada | token))
        self.assert_replay(self.post(None, headers=ada | token), first)
        second = self.gateway.exchange(request("POST", "/orders/token", ada, b"{}")).json()["token"]
        self.assert_fresh(self.post(None, headers=ada | {"X-Idempotent-Token": second}))
        self.assert_runs(2)


class Settings(GatewayTest):
    def test_duplicate_is_refused_while_the_first_runs(self):
        self.start(routes={"orders": route()})
        self.hold()
        self.begin()
        duplicate = self.post()
        self.assert_problem(duplicate, 409, "in-progress")
        self.assertGreater(int(duplicate.get("Retry-After")), 0)

    def test_duplicates_wait(self):
        self.start(routes={"orders": route(duplicate_handler="wait", wait_millis="30s")})
        gate = self.hold()
        running = self.begin()
        waiting = [self.connect().send(order()) for _ in range(10)]
        waiting.pop().reset()
        eventually(lambda: self.gateway.metric("nebis_gateway_connections") >= 10, "the duplicates")
        gate.set()
        first = self.assert_fresh(running.response())
        for connection in waiting:
            self.assert_replay(connection.response(), first)
        self.assert_runs(1)

    def test_waiting_has_a_limit(self):
        self.start(routes={"orders": route(duplicate_handler="wait", wait_millis=100)})
        self.hold()
        self.begin()
        self.assert_problem(self.post(), 409, "in-progress")

    def assert_statuses(self, kept, released, unknown):
        for status in kept + released + unknown:
            with self.subTest(status):
                self.answer(status, b"from the service")
                first = self.assert_fresh(self.post(status), status)
                self.answer(201)
                if status in kept:
                    self.assert_replay(self.post(status), first)
                elif status in released:
                    self.assert_fresh(self.post(status))
                else:
                    self.assert_problem(self.post(status), 409, "outcome-unknown")

    def test_default_statuses(self):
        self.start()
        self.assert_statuses([200, 201, 202, 204, 206, 301, 303, 400, 403, 406, 409, 418, 422, 500],
                             [401, 407, 425, 429], [408, 502, 503, 504])
        self.answer(503, b"", {"Retry-After": 1})
        self.assert_fresh(self.post(), 503)
        self.assert_fresh(self.post(), 503)

    def test_configured_statuses(self):
        self.start(routes={"orders": route(keep_statuses=["429", "501"], release_statuses=["403", "3xx"],
                                           unknown_statuses="5xx")})
        self.assert_statuses([200, 429, 501], [302, 401, 403], [500, 502])

    def test_observe_never_refuses(self):
        self.start(routes={"orders": route(caller="api-key", enforcement="observe", max_request_bytes=1000)})
        ada = {"X-Api-Key": "ada"}
        for key, body, headers in [("k1", b"{}", ada), ("k1", b"{}", ada), ("k1", b"[]", ada), (None, b"{}", ada),
                                   ("k" * 300, b"{}", ada), ("k1", b"{}", {}), ("k2", b"1" * 5000, ada)]:
            with self.subTest(key=key, size=len(body), headers=headers):
                self.assert_fresh(self.post(key, body, headers))
                self.assertEqual(self.service.last.body, body)
        self.assert_runs(7)

    def test_finished_request_is_refused_instead_of_replayed(self):
        self.start(routes={"refuse": route("/refuse", on_finished="refuse"), "mark": route("/mark", mode="mark")})
        for target in ("/refuse", "/mark"):
            self.assertEqual(self.assert_fresh(self.post(target=target)).json(), {"run": self.service.runs})
            self.assert_problem(self.post(target=target), 409, "duplicate")

    def test_unknown_outcome_is_retried_only_on_request(self):
        self.start(routes={"orders": route(on_unknown="retry")})
        self.answer(504)
        self.assert_fresh(self.post(), 504)
        self.assert_fresh(self.post(), 504)

    def test_disabled_route_passes(self):
        self.start(routes={"orders": route(enabled=False)})
        for key in ("k1", "k1", None):
            self.assert_fresh(self.post(key))

    def test_percentage_only_adds_keys_as_it_grows(self):
        protected = []
        for percent in (0, 30, 70, 100):
            self.start(routes={"orders": route(enforce_percent=percent)})
            with self.gateway.connect() as connection:
                rounds = [{key for key in range(100) if connection.send(order(f"key-{key}")).response()
                           .get("Idempotency-Replayed")} for _ in range(3)]
            self.assertEqual(rounds[1], rounds[2])
            self.assertAlmostEqual(len(rounds[1]), percent, delta=15 if 0 < percent < 100 else 0)
            protected.append(rounds[1])
        self.assertLess(protected[1], protected[2])

    def test_http_settings_apply(self):
        self.start(top={"http": {"replayed_header": "X-Again", "mismatch_status": 409, "in_progress_status": 425}})
        self.post()
        self.assertEqual(self.post().get("X-Again"), "true")
        self.assert_problem(self.post("k1", b"{}"), 409, "mismatch")
        self.hold()
        self.begin("k2")
        self.assert_problem(self.post("k2"), 425, "in-progress")

    def test_ietf_profile(self):
        self.start(routes={"orders": route(wire_profile="ietf")})
        self.assert_problem(self.post("k1"), 400, "key-invalid")
        first = self.assert_fresh(self.post('"k1"'))
        self.assertEqual(self.service.last.get("Idempotency-Key"), '"k1"')
        self.assert_replay(self.post('"k1"'), first)

    def test_stripe_profile(self):
        self.start(routes={"orders": route(wire_profile="stripe")})
        first = self.post()
        again = self.post()
        self.assertEqual((again.get("Idempotent-Replayed"), again.body), ("true", first.body))
        mismatch = self.post("k1", b"{}")
        self.assertEqual((mismatch.status, mismatch.json()["error"]["type"]), (400, "idempotency_error"))
        self.assertEqual(mismatch.get("Stripe-Should-Retry"), "false")
        self.assert_fresh(self.post(None))
        self.assertIsNone(self.post(method="PATCH").get("Idempotent-Replayed"))
        self.assert_runs(3)
        self.hold()
        self.begin("k2")
        busy = self.post("k2")
        self.assertEqual((busy.status, busy.json()["error"]["code"], busy.get("Stripe-Should-Retry")),
                         (409, "idempotency_key_in_use", "true"))


if __name__ == "__main__":
    main()
