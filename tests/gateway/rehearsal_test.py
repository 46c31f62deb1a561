#!/usr/bin/env python3
"""Observe mode predicts what enforcement does with the same traffic, and a roll-out refuses nothing outside it."""
import collections
import contextlib
import json
import sqlite3
import time

from deliveries import SECRET, WebhookTest
from pki import hmac_jwt
from support import NEBIS, eventually, main, order, route

KEY = "0123456789abcdefghijklmnopqrstuv"
WOULD = {"mismatch": "refuse_mismatch", "in-progress": "refuse_in_progress", "outcome-unknown": "refuse_unknown",
         "key-missing": "refuse_key", "key-invalid": "refuse_key", "other-credential": "refuse_credential",
         "unauthenticated": "refuse_caller", "body-too-large": "refuse_request", "too-many-new-keys": "refuse_quota"}


def bearer(audience):
    claims = {"sub": "ada", "aud": audience, "exp": int(time.time()) + 3600}
    return {"Authorization": "Bearer " + hmac_jwt(KEY.encode(), claims)}


class Rehearsal(WebhookTest):
    def start_fleet(self, count, **top):
        (self.folder / "key").write_text(KEY)
        routes = {"orders": route(caller="credential-bound", max_request_bytes=1000),
                  "users": route("/users", "jwt", max_request_bytes=1000),
                  "strict": route("/strict", wire_profile="ietf"),
                  "few": route("/few", quota={"new_keys": 1}),
                  "events": {"paths": "/events", "webhook": {"provider": "github", "secret": SECRET}}}
        percent = {"enforce_percent": top.pop("percent", 100)}
        self.configure(top | {"service": "shop", "analysis": {"interval_millis": 100}, "budget_millis": 5000},
                       "sqlite", callers={"jwt": {"key_file": "key", "algorithms": "HS256", "audience": "shop"}},
                       routes={name: settings | percent for name, settings in routes.items()}, drain_notice_millis=0)
        return [self.launch("--config", "nebis.yaml") for _ in range(count)]

    def send_traffic(self, one, two):
        """Returns the responses and the lines of the access log, by the name of each request."""
        responses = {}

        def request(name, *arguments, headers=(), **options):
            return order(*arguments, headers={"X-Request-Id": name, **dict(headers)}, **options)

        def send(gateway, name, *arguments, **options):
            responses[name] = gateway.exchange(request(name, *arguments, **options))

        self.service.handler = self.service.create
        send(one, "first")
        for gateway, place in (one, "here"), (two, "there"):
            send(gateway, f"retry-{place}")
            send(gateway, f"changed-{place}", body=b"{}")
            send(gateway, f"stranger-{place}", headers={"Authorization": "Basic eA=="})
        send(one, "no-key", None)
        send(one, "large", "k2", b" " * 2000)
        send(one, "broken-json", "k3", b"{")
        send(two, "broken-json-again", "k3", b"{")
        send(one, "user", target="/users", headers=bearer("shop"))
        send(one, "audience", target="/users", headers=bearer("bank"))
        send(one, "unquoted", target="/strict")
        send(one, "within-quota", target="/few")
        send(one, "over-quota", "k2", target="/few")
        body, signed = self.signed("github", "e1")
        send(one, "forged", None, body + b" ", headers=signed, target="/events")
        for status in 429, 504:
            self.answer(status)
            send(one, f"gets-{status}", f"k{status}")
            self.service.handler = self.service.create
            send(two, f"after-{status}", f"k{status}")
        gate, runs = self.hold(), self.service.runs
        with one.connect() as slow:
            slow.send(request("slow", "k4"))
            eventually(lambda: self.service.runs > runs, "the slow request")
            self.service.handler = self.service.create
            send(two, "double-click", "k4")
            gate.set()
            responses["slow"] = slow.response()
        send(two, "after-slow", "k4")
        for gateway in one, two:
            gateway.stop()
        return responses, {line["request_id"]: line for gateway in (one, two) for line in gateway.access_log(1)}

    def stats(self, *flags):
        return self.run_program(NEBIS, "stats", "--config", "nebis.yaml", *flags).stdout

    def test_observing_predicts_enforcing(self):
        passed, log = self.send_traffic(*self.start_fleet(2, enforcement="observe"))
        self.assert_runs(len(passed))
        self.assertEqual({(one.problem, one.get("Idempotency-Replayed")) for one in passed.values()}, {(None, None)})
        with contextlib.closing(sqlite3.connect(self.folder / "records.db")) as database:
            self.assertEqual(database.execute("SELECT * FROM idempotent_record").fetchall(), [])
        observed, table = json.loads(self.stats("-o", "json")), self.stats()

        enforced, _ = self.send_traffic(*self.start_fleet(2))
        expected = {name: WOULD[one.problem] if one.problem else "replay" if one.get("Idempotency-Replayed") else "run"
                    for name, one in enforced.items()}
        self.assertEqual({name: line.get("would") for name, line in log.items()}, expected)
        self.assertEqual(set(expected.values()), {"run", "replay", *WOULD.values()})
        counted = collections.Counter()
        for row in observed["observed"]:
            counted[row["would"]] += row["requests"]
        self.assertEqual(counted, collections.Counter(expected.values()))
        self.assertEqual((observed["totals"]["requests"], observed["totals"]["replays"]),
                         (len(passed), counted["replay"]))
        self.assertRegex(table, r"1 +users@shop +refuse_caller")

    def test_a_request_outside_a_roll_out_is_not_refused(self):
        for percent in 0, 50:
            self.start_fleet(1, percent=percent)
            self.assert_fresh(self.post(target="/users"))
            self.assert_fresh(self.post(body=b" " * 2000, target="/users", headers=bearer("shop")))
            # It may be the retry of a request that was enforced.
            self.assertEqual(self.post(target="/users", headers=bearer("bank")).status, 401 if percent else 201)
            self.gateway.stop()

    def test_a_key_in_another_header_is_counted_and_named(self):
        self.start()
        self.post(None)
        self.assertNotIn("key-from-header", self.gateway.log())
        self.post(None, headers={"Idempotency-Token": "k1"})
        self.assertEqual(self.gateway.metric('nebis_keyless_total{operation="default"}'), 2)
        eventually(lambda: "key-from-header: Idempotency-Token" in self.gateway.log(), "the warning")

    def test_stripe_should_retry_releases_the_key(self):
        self.start(routes={"orders": route(wire_profile="stripe")})
        self.answer(409, b"", {"Stripe-Should-Retry": "true"})
        self.assert_fresh(self.post(), 409)
        self.answer(409, b"", {"Stripe-Should-Retry": "false"})
        self.assertEqual([self.post().get("Idempotent-Replayed") for _ in range(2)], [None, "true"])
        self.assert_runs(2)


if __name__ == "__main__":
    main()
