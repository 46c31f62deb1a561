#!/usr/bin/env python3
"""Who gets a stored response: one set of cases for every HTTP entry point.

Usage: sender_cases.py PORT [unittest arguments]

The service on that loopback port has these POST routes. Each run returns a body that no other run does, and takes
300 ms if the request's body contains "slow". Duplicates wait.

    /content   the key is the whole request
    /public    the same, shared on purpose
    /order     the key is the body's member `order`
    /keyed     the key is the header Idempotency-Key
    /known     the same, for the verified user whom the header X-Login names

/order and /known have no local cache, so that their replays come from the store.
"""
import concurrent.futures
import contextlib
import http.client
import json
import sys
import unittest
import uuid

TRACING = ("traceparent", "X-Request-Id", "X-B3-TraceId", "X-Amzn-Trace-Id", "sentry-trace", "X-Timestamp", "CF-Ray",
           "Idempotency-Fencing-Token")


class Scene:
    """One request that several senders repeat."""

    def __init__(self, path, note="", key_length=36):
        self.path = path
        self.body = json.dumps({"order": str(uuid.uuid4()), "note": note})
        self.key = {"Idempotency-Key": str(uuid.uuid4())[:key_length]} if path.endswith(("/keyed", "/known")) else {}

    def send(self, sender):
        """The entry `address` of a sender is the loopback address from which it connects; the others are headers."""
        headers = {"Content-Type": "application/json", **self.key, **sender}
        source = (headers.pop("address", "127.0.0.1"), 0)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]), 60, source)) as link:
            link.request("POST", self.path, self.body, headers)
            response = link.getresponse()
            return response.status, {name.lower(): value for name, value in response.getheaders()}, response.read()


class Senders(unittest.TestCase):
    def assert_fresh(self, response):
        status, headers, body = response
        self.assertEqual((status // 100, headers.get("idempotency-replayed")), (2, None), body)
        self.assertEqual([name for name in headers if name.startswith("nebis-")], [])
        return body

    def assert_replay(self, response, first):
        _, headers, body = response
        self.assertEqual((body, headers.get("idempotency-replayed")), (first, "true"))
        self.assertEqual([name for name in headers if name.startswith("nebis-")], [])

    def assert_refused(self, response):
        status, headers, body = response
        self.assertEqual((status, json.loads(body).get("type")), (409, "urn:nebis:problem:other-credential"), body)
        self.assertTrue(headers["content-type"].startswith("application/problem+json"))
        return json.loads(body)["detail"]

    def assert_apart(self, path, owner, other):
        with self.subTest(path=path, owner=owner, other=other):
            scene = Scene(path)
            first = self.assert_fresh(scene.send(owner))
            self.assert_refused(scene.send(other))
            self.assert_replay(scene.send(owner), first)

    def assert_same(self, path, one, other):
        with self.subTest(path=path, one=one, other=other):
            scene = Scene(path)
            first = self.assert_fresh(scene.send(one))
            self.assert_replay(scene.send(other), first)

    def test_two_accounts_of_one_user(self):
        for route, user in (("known", {"X-Login": "ann"}), ("keyed", {"Authorization": "Bearer ann"}),
                            ("content", {"Authorization": "Bearer ann"})):
            for name in ("X-Workspace-Id", "X-Project-Id", "Stripe-Account"):
                self.assert_apart(f"/{route}", user | {name: "north"}, user | {name: "south"})
            self.assert_apart(f"/{route}", user, user | {"X-Workspace-Id": "south"})

    def test_two_known_users_both_run(self):
        scene = Scene("/known")
        ann, bob = (self.assert_fresh(scene.send({"X-Login": name})) for name in ("ann", "bob"))
        self.assertNotEqual(ann, bob)
        self.assert_replay(scene.send({"X-Login": "ann"}), ann)

    def test_a_known_user_retries_with_a_new_token_from_another_network(self):
        self.assert_same("/known", {"X-Login": "ann", "Authorization": "Bearer 1"},
                         {"X-Login": "ann", "Authorization": "Bearer 2", "address": "127.0.0.2"})

    def test_users_that_nebis_does_not_know_send_the_same_content(self):
        for name, ann, bob in (("user-info", "ann", "bob"), ("X-Badge", "1", "2"), ("Cookie", "v=1", "v=2"),
                               ("Cookie", "JSESSIONID=1", "JSESSIONID=2")):
            self.assert_apart("/content", {name: ann}, {name: bob})
            self.assert_apart("/content", {name: ann}, {})
        shared = {"Authorization": "Bearer edge"}
        self.assert_apart("/content", shared | {"X-Badge": "1"}, shared | {"X-Badge": "2"})

    def test_no_other_difference_is_accepted_for_a_key_from_the_content(self):
        for route in ("content", "order"):
            for name, one, other in (("address", "127.0.0.1", "127.0.0.2"), ("User-Agent", "Firefox", "Safari"),
                                     ("X-Forwarded-For", "192.0.2.1", "192.0.2.2"), ("X-Request-Owner", "a", "b"),
                                     ("baggage", "userId=1", "userId=2"), ("user-info", "ann", "bob"),
                                     ("Host", "north.shop.example", "south.shop.example")):
                self.assert_apart(f"/{route}", {name: one}, {name: other})

    def test_the_refusal_names_the_remedy(self):
        scene = Scene("/content")
        self.assert_fresh(scene.send({"User-Agent": "Firefox"}))
        self.assertIn("scope: public", self.assert_refused(scene.send({"User-Agent": "Safari"})))

    def test_a_retry_may_differ_in_what_is_harmless(self):
        def attempt(number):
            return {name: f"try-{number}" for name in TRACING} | {
                "Cookie": f"visitor=7; _ga_X={number}", "baggage": f"sentry-trace_id={number},userId=7",
                "X-Forwarded-For": f"192.0.2.1, 127.0.1.{number}"}
        for route in ("content", "order", "keyed"):
            self.assert_same(f"/{route}", attempt(1), attempt(2))

    def test_a_random_key_may_be_retried_from_another_network(self):
        self.assert_same("/keyed", {"Authorization": "Bearer ann"},
                         {"Authorization": "Bearer ann", "address": "127.0.0.2"})

    def test_a_random_key_is_bound_to_its_credential(self):
        for name in ("Authorization", "X-Api-Key", "X-Badge"):
            self.assert_apart("/keyed", {name: "ann"}, {name: "bob"})

    def test_a_short_key_proves_nothing_about_its_sender(self):
        site, token = {"Authorization": "Basic c2hvcDpzaG9w"}, {"Authorization": "Bearer app"}
        elsewhere = {"address": "127.0.0.2"}
        for owner, other in ((site | {"Cookie": "frontend=ann"}, site | {"Cookie": "frontend=bob"}),
                             (token | {"Cookie": "frontend=ann"}, token | {"Cookie": "frontend=bob"}),
                             (site, site | elsewhere), ({}, elsewhere)):
            with self.subTest(owner=owner, other=other):
                scene = Scene("/keyed", key_length=15)
                first = self.assert_fresh(scene.send(owner))
                self.assert_refused(scene.send(other))
                self.assert_replay(scene.send(owner), first)

    def test_a_short_key_with_a_token_or_a_known_user_may_be_retried_from_another_network(self):
        for path, sender in ("/keyed", {"Authorization": "Bearer ann"}), ("/known", {"X-Login": "ann"}):
            scene = Scene(path, key_length=15)
            first = self.assert_fresh(scene.send(sender))
            self.assert_replay(scene.send(sender | {"address": "127.0.0.2"}), first)

    def test_the_public_scope_shares(self):
        self.assert_same("/public", {"user-info": "ann", "Cookie": "v=1"},
                         {"user-info": "bob", "Cookie": "v=2", "address": "127.0.0.2"})

    def test_concurrent_senders_do_not_share_the_response(self):
        scene = Scene("/content", "slow")
        browsers = ["Firefox", "Safari"] * 3
        with concurrent.futures.ThreadPoolExecutor(len(browsers)) as pool:
            responses = list(pool.map(lambda browser: scene.send({"User-Agent": browser}), browsers))
        served = {browser for browser, (status, _, _) in zip(browsers, responses, strict=True) if status < 300}
        self.assertEqual(len(served), 1, responses)
        self.assertEqual(len({body for status, _, body in responses if status < 300}), 1, responses)
        for browser, response in zip(browsers, responses, strict=True):
            if browser not in served:
                self.assert_refused(response)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
