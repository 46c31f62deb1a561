#!/usr/bin/env python3
"""One event for two subscriptions, and senders that the gateway has no provider for."""
import contextlib
import gzip
import hmac
import json
import sqlite3
import time

from deliveries import SECRET, WebhookTest, encoded, mac
from support import NEBIS, eventually, main

# The note with which release 0.8.0 announces an operation.
RECORDED_NOTE = ('{"key_rule":"expression #headers[\'webhook-id\'] ?: #headers[\'svix-id\'], per caller",'
                 '"mode":"execute","enforcement":"enforce","on_unknown":"hold","retention":691200000,"resolver":false,'
                 '"tables":["primary/idempotent_record"],"warnings":[],"lease":10000,"lock":"","local_cache":5000,'
                 '"max_response_bytes":1048576,"sealed":false}')


def with_checksum(data):
    """Appends the CRC-32C that ends a stored response."""
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return data + (crc ^ 0xFFFFFFFF).to_bytes(4, "little")


class Subscriptions(WebhookTest):
    """The table is new, so no key of an earlier release is read."""

    def sql(self, statement, *values):
        with contextlib.closing(sqlite3.connect(self.folder / "records.db")) as database, database:
            return database.execute(statement, values).fetchall()

    def copy(self, provider, subscription, counter=0, query=""):
        """Delivers the event e1. Without a subscription, it has the key that release 0.3.0 gave every copy."""
        if provider == "stripe":
            body = json.dumps({"id": "e1", "pending_webhooks": counter, "api_version": subscription})
            now = int(time.time())
            return self.deliver(provider + query, (body.encode(), {
                "Stripe-Signature": f"t={now},v1={mac(f'{now}.{body}').hex()}"}))
        body, headers = self.signed(provider, "e1", counter)
        name = "X-GitHub-Hook-ID" if provider == "github" else "X-Shopify-Webhook-Id"
        headers.pop(name, None)
        return self.deliver(provider, (body, headers | ({name: subscription} if subscription else {})))

    def reserved_keys(self, provider):
        return len(self.sql("SELECT 1 FROM idempotent_record WHERE biz_type = ? AND status = 5", provider))

    def start_endpoints(self, *secrets):
        (self.folder / "secrets").write_text("".join(f"whsec_{encoded(one)}\n" for one in secrets))
        webhook = {"provider": "standard-webhooks", "secret_file": "secrets"}
        self.start(store="sqlite", routes={"events": {"paths": "/events", "webhook": webhook}})

    def to_endpoint(self, query, secret, event="e1"):
        now = str(int(time.time()))
        signature = encoded(mac(f"{event}.{now}.{{}}", secret))
        return self.settled(None, b"{}", {"webhook-id": event, "webhook-timestamp": now,
                                          "webhook-signature": f"v1,{signature}"}, target="/events" + query)

    def test_each_copy_arrives_once(self):
        self.start_providers(store="sqlite")
        self.service.handler = self.service.create
        for provider in "stripe", "github", "shopify":
            with self.subTest(provider):
                first = {name: self.assert_fresh(self.copy(provider, name)) for name in ("2024-06-20", "other")}
                self.assertIn("e1", self.service.last.get("Idempotency-Key"))
                for name, response in first.items():
                    self.assert_replay(self.copy(provider, name, 1), response)
                self.assertEqual(self.reserved_keys(provider), 0)
        self.assert_runs(6)

    def test_each_query_is_an_endpoint_whatever_its_secret_is(self):
        self.start_endpoints(b"old")
        queries = ["?for=billing", "?for=mail", ""]
        firsts = {(event, query): self.assert_fresh(self.to_endpoint(query, b"old", event))
                  for event, order in (("e1", queries), ("e2", queries[::-1])) for query in order}
        self.assertEqual(self.reserved_keys("events"), 0)
        self.gateway.stop()
        self.start_endpoints(b"new", b"newer")
        for (event, query), first in firsts.items():
            self.assert_replay(self.to_endpoint(query, b"newer", event), first)
        self.assert_runs(6)

    def test_stripe_endpoints_with_one_api_version(self):
        self.start_providers(store="sqlite")
        self.service.handler = self.service.create
        firsts = {query: self.assert_fresh(self.copy("stripe", "2024-06-20", 0, query)) for query in ("?a", "", "?b")}
        for query, first in firsts.items():
            self.assert_replay(self.copy("stripe", "2024-06-20", 1, query), first)
        self.assertEqual(self.reserved_keys("stripe"), 0)


class SubscriptionsAfterAnUpgrade(Subscriptions):
    """Release 0.8.0 has used the table, so it may hold records of any release."""

    def setUp(self):
        super().setUp()
        self.configure(store="sqlite")
        migration = self.run_program(NEBIS, "migrate", "up", "--config", "nebis.yaml")
        self.assertEqual(migration.returncode, 0, migration.stderr)
        for operation in "stripe", "github", "shopify", "events":
            self.sql("INSERT INTO idempotent_note VALUES ('operation.b71ef1e3', ?, ?, ?)", operation,
                     int(time.time() * 1000) + 86_400_000, RECORDED_NOTE)

    def test_redeliveries_do_not_run_after_the_old_keys_have_ended(self):
        self.start_endpoints(b"old")
        firsts = {(event, query): self.assert_fresh(self.to_endpoint(query, b"old", event)) for event, query in (
            ("e1", "?for=billing"), ("e1", ""), ("e2", ""), ("e2", "?for=billing"), ("e3", "?for=mail"))}
        self.gateway.stop()
        # Every record is newer than this time, so the old keys end while those records remain.
        self.sql("UPDATE idempotent_note SET body = json_set(body, '$.old_keys_before', 1) WHERE name = 'events'")
        self.start_endpoints(b"old")
        self.assert_logged("no record is left under a key of an earlier release")
        for event, query in ("e3", ""), ("e4", "?for=billing"), ("e4", ""):
            firsts[event, query] = self.assert_fresh(self.to_endpoint(query, b"old", event))
        for (event, query), first in firsts.items():
            self.assert_replay(self.to_endpoint(query, b"old", event), first)
        self.assertEqual(self.reserved_keys("events"), 0)
        self.assert_runs(8)

    def test_a_redelivery_with_a_query_finds_the_record_of_release_0_4(self):
        self.start_endpoints(b"old")
        first = self.assert_fresh(self.to_endpoint("", b"old"))
        self.gateway.stop()
        # Release 0.4.0 has the same key for every query, and does not note whose record it is.
        [(stored,)] = self.sql("SELECT response_body FROM idempotent_record")
        unmarked = with_checksum(stored[:-4].replace(b"Nebis-First-Origin", b"Some-Other-Header1"))
        self.sql("UPDATE idempotent_record SET request_body = NULL, response_body = ?", unmarked)
        self.start_endpoints(b"old")
        self.assert_replay(self.to_endpoint("?for=billing", b"old"), first)
        self.assert_runs(1)

    def test_a_redelivery_finds_the_record_of_an_older_release(self):
        for checks in True, False:
            self.sql("DELETE FROM idempotent_record")
            self.start_providers(store="sqlite", top={"check_previous_keys": checks})
            for provider in "stripe", "github", "shopify":
                first = self.assert_fresh(self.copy(provider, None), 200)
                self.assert_replay(self.copy(provider, "2024-06-20", 1), first)
            self.gateway.stop()
        self.assert_runs(6)

    def test_a_roll_out_keeps_the_events_of_an_older_release(self):
        self.start(store="sqlite", routes={"github": {"paths": "/github/**", "enforce_percent": 50,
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

        self.start_sender(slack, key_expression="#request.event_id", key_required=False)
        self.assert_problem(send('{"challenge":"c1"}', "forged"), 401, "unauthenticated")
        for _ in range(2):
            self.assert_fresh(send('{"challenge":"c1"}'))
        eventually(lambda: "without an event id" in self.gateway.log(), "the log")
        self.assert_replay(*reversed([send('{"event_id":"e1"}') for _ in range(2)]))
        self.gateway.stop()
        self.start_sender(slack, key_expression="#request.event_id")
        refused = send('{"eventId":"e2"}')
        self.assert_problem(refused, 400, "key-missing")
        self.assertIn("key-required: false", refused.json()["detail"])
        self.assert_logged("key-required: false")
        self.assert_runs(3)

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

    def send_event(self, query="", **fields):
        return self.settled(None, json.dumps({"record": 7, **fields}).encode(), {"Authorization": SECRET},
                            target="/events" + query)

    def test_another_event_with_the_same_key_is_not_acknowledged(self):
        self.start_sender({"provider": "token"}, key_expression="#request.record", noise=["/sent"])
        self.answer(404)
        self.assert_fresh(self.send_event(state="draft"), 404)
        self.answer(200, b"booked")
        first = self.assert_fresh(self.send_event(state="open", sent=1), 200)
        self.assert_replay(self.send_event("?sent=2", sent=2, state="open"), first)
        for other in self.send_event(state="paid"), self.send_event("?for=mail", state="open", sent=1):
            self.assert_problem(other, 503, "mismatch")
            self.assertIn("`noise`", other.json()["detail"])
        self.assertEqual(self.gateway.metric("nebis_gateway_differing_deliveries_total"), 2)
        self.assert_runs(2)

    def test_a_held_event_is_not_compared(self):
        self.start_sender({"provider": "token"}, key_expression="#request.record", on_unknown="retry")
        for attempt, status in enumerate((500, 200)):
            self.answer(status)
            self.assert_fresh(self.send_event(attempt=attempt), status)

    def test_with_compare_key_another_delivery_is_logged_and_counted(self):
        self.start_sender({"provider": "hmac", "header": "Signature"}, key_expression="#request.record", compare="key")

        def send(state, query=""):
            body = json.dumps({"record": 7, "state": state})
            return self.settled(None, body.encode(), {"Signature": mac(body).hex()}, target="/events" + query)

        first = self.assert_fresh(send("open"))
        for state, query, count in ("open", "", 0), ("paid", "", 1), ("open", "?for=mail", 2):
            replay = send(state, query)
            self.assert_replay(replay, first)
            self.assertEqual(self.gateway.metric("nebis_gateway_differing_deliveries_total"), count)
            self.assertEqual([first.get("Nebis-Delivery"), replay.get("Nebis-Delivery")], [None, None])
        eventually(lambda: "its query differs" in self.gateway.log(), "the log")
        self.assert_logged("the key rule is too wide")

    def test_a_signature_of_the_body_before_or_after_compression(self):
        self.start_sender({"provider": "hmac", "header": "Signature"}, key_expression="#request.id",
                          max_request_bytes=10_000)

        def send(body, signed):
            signature = hmac.digest(SECRET.encode(), signed, "sha256").hex()
            return self.settled(None, body, {"Signature": signature, "Content-Encoding": "gzip"}, target="/events")

        plain, large = b'{"id":"e1"}', b'{"id":"e2"}' + b" " * 10_000
        packed = gzip.compress(plain)
        first = self.assert_fresh(send(packed, plain))
        self.assertEqual(self.service.last.body, packed)
        self.assert_replay(send(packed, packed), first)
        for body, signed in (packed, b"other"), (packed[:-4], plain), (gzip.compress(large), large):
            self.assert_problem(send(body, signed), 401, "unauthenticated")
        self.assert_runs(1)

    def test_a_blank_after_the_label(self):
        self.start_sender({"provider": "hmac", "header": "Signature"}, key_expression="#request.id")
        body = '{"id":"e1"}'
        self.assert_fresh(self.deliver("events", (body.encode(), {"Signature": "sha256= " + encoded(mac(body))})))

    def test_a_plain_token(self):
        for settings, name, scheme in ({"header": "X-Gitlab-Token"}, "X-Gitlab-Token", ""), \
                ({}, "Authorization", "Bearer "):
            self.start_sender({"provider": "token", **settings})
            for wrong in {}, {name: scheme + SECRET[:-1]}, {name: scheme + SECRET + "x"}:
                self.assert_problem(self.post(headers=wrong, target="/events"), 401, "unauthenticated")
            for status in 404, 200:
                self.answer(status)
                last = self.assert_fresh(self.post(headers={name: scheme + SECRET}, target="/events"), status)
            self.assert_replay(self.post(headers={name: scheme + SECRET}, target="/events"), last)
            self.assertNotIn(SECRET[:-1], self.gateway.log())


if __name__ == "__main__":
    main()
