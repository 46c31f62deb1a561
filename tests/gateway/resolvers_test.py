#!/usr/bin/env python3
"""A `resolver-url` finds what its service has saved, is asked at a healthy instance, and is closed to clients."""
from deliveries import SECRET, WebhookTest
from support import NEBIS, eventually, main, route
from wire import Connection, Message

PATH = "/internal/outcome"


class Resolvers(WebhookTest):
    def setUp(self) -> None:
        super().setUp()
        self.saved: list[tuple[str, str]] = []
        self.strips = ""
        self.service.handler = self.save_and_fail

    def save_and_fail(self, connection: Connection, message: Message) -> None:
        if message.target == PATH:
            found = (message.json()["key"], message.json()["caller"]) in self.saved
            connection.reply(200, {"outcome": "happened" if found else "did-not-happen", "status": 201})
            return
        self.saved.append((message.get("Idempotency-Key").strip(self.strips), message.get("Idempotency-Caller") or ""))
        connection.reply(502)

    def test_quoted_key_is_found_as_sent_and_without_its_quotes(self) -> None:
        self.start(routes={"orders": route(resolver_url=PATH)})
        for self.strips, first, retry in (("", '"a"', '"a"'), ("", '"b"', "b"), ("", "c", '"c"'), ('"', '"d"', '"d"')):
            self.assertEqual([self.post(first).status, self.post(retry).status], [502, 201], first)

    def test_recovery_knows_the_quotes(self) -> None:
        self.start(top={"lock_expire_millis": 2000, "scheduler_interval_millis": 200}, store="sqlite",
                   routes={"orders": route(resolver_url=PATH)})
        self.post('"a"')
        eventually(lambda: self.service.runs > 1, "the question")
        self.assertEqual(self.service.requests[1].json()["key"], '"a"')

    def test_key_is_freed_only_if_no_spelling_is_in_doubt(self) -> None:
        resolver = self.serve(lambda connection, message: connection.reply(
            500 if message.json()["key"] in ('"a"', "b") else 200, {"outcome": "did-not-happen"}))
        self.start(routes={"orders": route(resolver_url=resolver.url)})
        for key, status in (('"a"', 409), ('"b"', 409), ('"c"', 502)):
            self.assertEqual([self.post(key).status, self.post(key).status], [502, status], key)

    def test_webhook_has_the_caller_and_key_of_its_headers(self) -> None:
        self.start(routes={"pay": {"webhook": {"provider": "stripe", "secret": SECRET}, "resolver_url": PATH}})
        for event in ("e1", "é2"):
            self.assertEqual([self.deliver("pay", self.signed("stripe", event)).status for _ in range(2)], [502, 201])

    def test_api_key_has_one_name_in_the_request_and_in_the_question(self) -> None:
        self.start(routes={"orders": route(caller="api-key", resolver_url=PATH)})
        ada, bob = {"X-Api-Key": "secret-of-ada"}, {"X-Api-Key": "secret-of-bob"}
        self.assertEqual([self.post(headers=one).status for one in (ada, ada, bob)], [502, 201, 502])
        self.assertNotIn("secret", repr(self.saved))
        self.saved[-1] = ("k1", "")
        self.assert_fresh(self.post(headers=bob), 502)

    def test_api_key_route_that_may_have_old_records_also_asks_without_a_caller(self) -> None:
        self.start(top={"key_rule_guard": False}, routes={"orders": route(caller="api-key", resolver_url=PATH)})
        bob = {"X-Api-Key": "secret-of-bob"}
        self.assert_fresh(self.post(headers=bob), 502)
        self.saved[-1] = ("k1", "")  # as release 0.6.0 sent it
        self.assert_problem(self.post(headers=bob), 409, "outcome-unknown")

    def test_healthy_instance_is_asked_about_the_host(self) -> None:
        other = self.serve(self.save_and_fail, listening=False)
        self.start(upstream=[self.service.url, other.url],
                   routes={"orders": route(hosts=["a.test", "b.test"], resolver_url=PATH)})
        self.assert_fresh(self.post(headers={"Host": "b.test"}), 502)
        self.service.close()
        other.listen()
        self.assertEqual(self.post(headers={"Host": "b.test"}).status, 201)
        self.assertEqual((other.last.json()["host"], other.last.get("Host")), ("b.test", "b.test"))

    def test_clients_cannot_ask(self) -> None:
        for url in (PATH, f"http://localhost:{self.service.port}/app{PATH}"):
            self.start(upstream=self.service.url + "/app", routes={"orders": route(resolver_url=url)})
            for target in (PATH, PATH + "/?a", PATH + ".json", "//Internal/%6Futcome;a"):
                self.assert_problem(self.post(target=target), 404, "not-found")
        self.assert_runs(0)
        self.start(routes={"orders": route(resolver_url=self.serve().url + "/orders")})
        self.assert_fresh(self.post(), 502)

    def test_a_resolver_that_clients_can_reach_is_refused(self) -> None:
        for url, code in ("/index.php?r=outcome", 5), ("/", 5), (PATH, 0), (self.serve().url + "/?r=outcome", 0):
            self.configure(routes={"orders": route(resolver_url=url)})
            result = self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml")
            self.assertEqual((result.returncode, "clients can reach" in result.stderr), (code, code != 0), url)

    def test_it_is_asked_about_a_500(self) -> None:
        resolver = self.serve(lambda connection, _: connection.reply(200, {"outcome": "did-not-happen"}))
        for settings, retried in ({}, 201), ({"keep_statuses": "5xx"}, 500), ({"on_unknown": "retry"}, 500):
            self.start(routes={"orders": route(resolver_url=resolver.url, **settings)})
            self.answer(500)
            self.assert_fresh(self.post(), 500)
            self.answer(201)
            self.assertEqual(self.post().status, retried, settings)
        self.assertEqual(resolver.runs, 1)


if __name__ == "__main__":
    main()
