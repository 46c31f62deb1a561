#!/usr/bin/env python3
"""Webhook routes: signatures, event ids, and which responses are final."""
import contextlib
import gzip
import json
import sqlite3

from deliveries import PROVIDERS, SECRET, WebhookTest, encoded
from pki import openssl
from support import NEBIS, eventually, main


class Webhooks(WebhookTest):
    def records(self) -> dict[str, float]:
        """The days for which each operation's record is kept."""
        with contextlib.closing(sqlite3.connect(self.folder / "records.db")) as database:
            query = "SELECT biz_type, round((expire_time - create_time) / 864e5) FROM idempotent_record"
            return {name: days for name, days in database.execute(query) if name in PROVIDERS}

    def test_event_runs_until_it_succeeds(self) -> None:
        self.start_providers(store="sqlite", top={"record_expire_hours": 1})
        for name in PROVIDERS:
            with self.subTest(name):
                for age, (status, headers) in enumerate(((503, {"Retry-After": "1"}), (404, {}), (200, {}))):
                    self.answer(status, b"success", headers)
                    last = self.assert_fresh(self.deliver(name, self.signed(name, "e1", age)), status)
                self.assert_replay(self.deliver(name, self.signed(name, "e1", 60)), last)
                self.assert_fresh(self.deliver(name, self.signed(name, "e2")), 200)
                self.assert_fresh(self.deliver(f"{name}/second", self.signed(name, "e1")), 200)
        self.assertEqual(self.records(), dict.fromkeys(PROVIDERS, 8) | {"stripe": 31})

    def test_failure_that_may_follow_an_effect_is_held(self) -> None:
        self.start_providers()
        for status in (302, 303, 408, 500, 503, 524):
            self.answer(status)
            delivery = self.signed("stripe", f"e{status}")
            self.assert_fresh(self.deliver("stripe", delivery), status)
            self.assert_problem(self.deliver("stripe", delivery), 503, "outcome-unknown")
        for status, headers in ((404, {}), (503, {"Retry-After": "1"}), (500, {"Idempotency-Outcome": "not-executed"}),
                                (200, {})):
            self.answer(status, b"", headers)
            self.assert_fresh(self.deliver("stripe", self.signed("stripe", "refused")), status)

    def test_wrong_signature_makes_no_record(self) -> None:
        self.start_providers(store="sqlite", top={"key_required": False})
        for name in PROVIDERS:
            body, headers = self.signed(name, "e1")
            for delivery in ((body.replace(b"tea", b"jam"), headers), (b"{}", {}), (b"", dict.fromkeys(headers, ","))):
                self.assert_problem(self.deliver(name, delivery), 401, "unauthenticated")
        for name in ("stripe", "standard-webhooks", "wechat-pay"):
            for age in (900, -900):
                self.assert_problem(self.deliver(name, self.signed(name, "e1", age)), 401, "unauthenticated")
        self.assertEqual((self.service.runs, self.records()), (0, {}))
        eventually(lambda: "a webhook delivery was refused" in self.gateway.log(), "the log")
        self.assertNotIn(SECRET, self.gateway.log())

    def test_failure_in_the_body(self) -> None:
        self.start_providers()
        compressed = 200, gzip.compress(b"success"), {"Content-Encoding": "gzip"}
        for name, failure, success in (("alipay", b"fail", compressed), ("wechat-pay", {"code": "FAIL"}, (204,))):
            delivery = self.signed(name, "e1", charset="gbk")
            self.answer(200, failure)
            self.assert_fresh(self.deliver(name, delivery), 200)
            self.answer(*success)
            first = self.assert_fresh(self.deliver(name, delivery), success[0])
            self.assert_replay(self.deliver(name, delivery), first)

    def test_neither_success_nor_failure_is_held(self) -> None:
        self.start_providers()
        for event, (name, status, body) in enumerate([("alipay", 200, b""), ("alipay", 200, b"ok"),
                                                      ("wechat-pay", 201, b"")]):
            self.answer(status, body)
            delivery = self.signed(name, f"e{event}")
            self.assert_fresh(self.deliver(name, delivery), status)
            self.assert_problem(self.deliver(name, delivery), 503, "outcome-unknown")
        self.assert_runs(3)

    def test_lost_response_is_not_guessed(self) -> None:
        self.start_providers()
        for event, handler in (("e1", lambda connection, _: connection.reset()),
                               ("e2", lambda connection, _: connection.reply(502))):
            self.service.handler = handler
            self.assertEqual(self.deliver("stripe", self.signed("stripe", event)).status, 502)
            self.assert_problem(self.deliver("stripe", self.signed("stripe", event)), 503, "outcome-unknown")

    def test_running_event_is_not_acknowledged(self) -> None:
        self.start_providers(top={"http": {"in_progress_status": 202}})
        self.hold()
        self.begin(None, *self.signed("stripe", "e1"), target="/stripe")
        again = self.deliver("stripe", self.signed("stripe", "e1"))
        self.assert_problem(again, 503, "in-progress")
        self.assertTrue(again.get("Retry-After"))

    def test_event_that_was_settled_without_a_response_is_acknowledged(self) -> None:
        self.start_providers(store="sqlite")
        self.answer(502)
        for event, (name, options, body) in enumerate([("stripe", [], b""), ("alipay", [], b"success"),
                                                       ("alipay", ["--status", "200"], b"success")]):
            delivery = self.signed(name, f"e{event}")
            self.deliver(name, delivery)
            held = self.deliver(name, delivery)
            self.assertEqual((held.status, held.json()["status"], bool(held.get("Retry-After"))), (503, 503, True))
            [record] = json.loads(self.run_program(NEBIS, "records", "list", "--status=unknown", "--json").stdout)
            self.run_program(NEBIS, "records", "settle", record["id"], "--happened", *options, "--reason=r", "--yes")
            again = self.deliver(name, delivery)
            self.assertEqual((again.status, again.body, again.get("Idempotency-Replayed")), (200, body, "true"))
        self.assert_runs(3)

    def test_shopify_topics_of_one_event(self) -> None:
        self.start_providers()
        body, headers = self.signed("shopify", "e1")
        for topic in ("orders/paid", "orders/updated"):
            self.assert_fresh(self.deliver("shopify", (body, headers | {"X-Shopify-Topic": topic})), 200)

    def test_shopify_headers_without_prefix(self) -> None:
        self.start_providers()
        body, headers = self.signed("shopify", "e1")
        delivery = body, {name.removeprefix("X-"): value for name, value in headers.items()}
        first = self.assert_fresh(self.deliver("shopify", delivery), 200)
        self.assert_replay(self.deliver("shopify", delivery), first)

    def test_several_secrets_and_a_public_key(self) -> None:
        key, text = self.folder / "key", self.folder / "text"
        openssl("genpkey", "-algorithm", "ed25519", "-out", key)
        public = openssl("pkey", "-in", key, "-pubout", "-outform", "der")[-32:]
        (self.folder / "secrets").write_text(f"whpk_{encoded(public)}\r\n{SECRET}\n")
        self.start(routes={"events": {"webhook": {"provider": "standard-webhooks", "secret_file": "secrets"}}})
        body, headers = self.signed("standard-webhooks", "e1")
        first = self.assert_fresh(self.deliver("", (body, headers)))
        text.write_bytes(f"e1.{headers['webhook-timestamp']}.".encode() + body)
        signature = encoded(openssl("pkeyutl", "-sign", "-inkey", key, "-rawin", "-in", text))
        self.assert_replay(self.deliver("", (body, headers | {"webhook-signature": f"v1a,{signature}"})), first)
        svix = {name.replace("webhook", "svix"): value for name, value in headers.items()}
        self.assert_replay(self.deliver("", (body, svix)), first)


if __name__ == "__main__":
    main()
