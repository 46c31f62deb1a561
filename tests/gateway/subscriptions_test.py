#!/usr/bin/env python3
"""One event for two subscriptions, and senders that the gateway has no provider for."""
import json
import time

from deliveries import SECRET, WebhookTest, mac
from support import eventually, main


class Subscriptions(WebhookTest):
    def copy(self, provider, subscription, counter=0):
        """Delivers the event e1. Without a subscription, it has the key that release 0.3.0 gave every copy."""
        if provider == "stripe":
            body = json.dumps({"id": "e1", "pending_webhooks": counter, "api_version": subscription})
            now = int(time.time())
            return self.deliver(provider, (body.encode(), {
                "Stripe-Signature": f"t={now},v1={mac(f'{now}.{body}').hex()}"}))
        body, headers = self.signed(provider, "e1", counter)
        name = "X-GitHub-Hook-ID" if provider == "github" else "X-Shopify-Webhook-Id"
        headers.pop(name, None)
        return self.deliver(provider, (body, headers | ({name: subscription} if subscription else {})))

    def test_each_copy_arrives_once(self):
        self.start_providers(store="sqlite")
        self.service.handler = self.service.create
        for provider in "stripe", "github", "shopify":
            with self.subTest(provider):
                first = {name: self.assert_fresh(self.copy(provider, name)) for name in ("2024-06-20", "other")}
                self.assertIn("e1", self.service.last.get("Idempotency-Key"))
                for name, response in first.items():
                    self.assert_replay(self.copy(provider, name, 1), response)
                self.assertGreaterEqual(self.copy(provider, None).status, 500, "an older instance must not run it")
        self.assert_runs(6)

    def test_a_redelivery_finds_the_record_of_an_older_release(self):
        for checks in True, False:
            self.start_providers(top={"check_previous_keys": checks})
            for provider in "stripe", "github", "shopify":
                first = self.assert_fresh(self.copy(provider, None), 200)
                self.assert_replay(self.copy(provider, "2024-06-20", 1), first)
            self.gateway.stop()
        self.assert_runs(6)

    def test_a_roll_out_keeps_the_events_of_an_older_release(self):
        self.start(routes={"github": {"paths": "/github/**", "enforce_percent": 50,
                                      "webhook": {"provider": "github", "secret": SECRET}}})
        self.answer(200, b"success")
        enforced = set()
        for number in range(30):
            body, headers = self.signed("github", f"e{number}")
            headers.pop("X-GitHub-Hook-ID", None)
            _, old, new = (self.deliver("github", (body, headers | extra)).get("Idempotency-Replayed")
                           for extra in ({}, {}, {"X-GitHub-Hook-ID": "7"}))
            self.assertEqual(new, old)
            enforced.add(old)
        self.assertEqual(enforced, {"true", None})

    def test_observing_reserves_no_key(self):
        self.start_providers(store="sqlite", top={"enforcement": "observe"})
        self.copy("github", "7")
        self.gateway.stop()
        self.start_providers(store="sqlite")
        self.assert_fresh(self.copy("github", None), 200)


class OtherSenders(WebhookTest):
    def start_sender(self, webhook, **route):
        self.start(routes={"events": {"paths": "/events", "webhook": {"secret": SECRET, **webhook}, **route}})

    def test_a_signed_handshake_is_passed_on(self):
        slack = {"provider": "hmac", "header": "X-Slack-Signature",
                 "signed_text": "v0:{X-Slack-Request-Timestamp}:{body}"}

        def send(body, secret=SECRET):
            signature = "v0=" + mac(f"v0:7:{body}", secret.encode()).hex()
            return self.deliver("events", (body.encode(), {"X-Slack-Request-Timestamp": "7",
                                                           "X-Slack-Signature": signature}))

        self.start_sender(slack, key_expression="#request.event_id")
        self.assert_problem(send('{"challenge":"c1"}', "forged"), 401, "unauthenticated")
        for _ in range(2):
            self.assert_fresh(send('{"challenge":"c1"}'))
        eventually(lambda: "without an event id" in self.gateway.log(), "the log")
        self.assert_replay(*reversed([send('{"event_id":"e1"}') for _ in range(2)]))
        self.gateway.stop()
        self.start_sender(slack, key_expression="#request.event_id", key_required=True)
        self.assert_problem(send('{"challenge":"c1"}'), 400, "key-missing")

    def test_a_signature_header_with_parts(self):
        body = '{"id":"e1"}'
        for text, header in ("{t}.{body}", "t=7,v1=%s"), ("{ts}.{body}", "ts=7;h1=%s"):
            self.start_sender({"provider": "hmac", "header": "Signature", "signed_text": text},
                              key_expression="#request.id")
            right = header % mac(f"7.{body}").hex()
            first = self.assert_fresh(self.deliver("events", (body.encode(), {"Signature": right})))
            self.assert_replay(self.deliver("events", (body.encode(), {"Signature": right})), first)
            wrong = right.replace("=7", "=8", 1)
            self.assertEqual(self.deliver("events", (body.encode(), {"Signature": wrong})).status, 401)

    def test_a_plain_token(self):
        for settings, name, scheme in ({"header": "X-Gitlab-Token"}, "X-Gitlab-Token", ""), \
                ({}, "Authorization", "Bearer "):
            self.start_sender({"provider": "token", **settings})
            for wrong in {}, {name: scheme + SECRET[:-1]}, {name: scheme + SECRET + "x"}:
                self.assert_problem(self.post(headers=wrong, target="/events"), 401, "unauthenticated")
            for status in 500, 200:
                self.answer(status)
                last = self.assert_fresh(self.post(headers={name: scheme + SECRET}, target="/events"), status)
            self.assert_replay(self.post(headers={name: scheme + SECRET}, target="/events"), last)
            self.assertNotIn(SECRET[:-1], self.gateway.log())


if __name__ == "__main__":
    main()
