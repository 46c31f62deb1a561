#!/usr/bin/env python3
"""The cases of sender_cases.py for remote procedure calls, which a server on PORT makes of their requests.

Usage: rpc_sender_cases.py PORT [unittest arguments]

Any instance of a calling service may repeat a call. So only accounts and credentials tell two senders apart.
"""
import concurrent.futures
import sys
import unittest

import sender_cases

NOT_COMPARED = {"address", "Host", "User-Agent", "X-Forwarded-For", "X-Request-Owner", "X-Badge", "baggage"}


class RemoteCalls(sender_cases.Senders):
    def assert_apart(self, path, owner, other):
        differing = {name for name in owner | other if owner.get(name) != other.get(name)}
        (self.assert_same if differing <= NOT_COMPARED else super().assert_apart)(path, owner, other)

    def test_every_name_of_a_credential_counts(self):
        for name in ("X-Token", "satoken", "Blade-Auth", "X-Session-Id"):
            self.assert_apart("/order", {name: "ann"}, {name: "bob"})

    def test_a_short_key_proves_nothing_about_its_sender(self):
        scene = sender_cases.Scene("/keyed", key_length=15)
        first = self.assert_fresh(scene.send({"Authorization": "Bearer ann"}))
        self.assert_refused(scene.send({"Authorization": "Bearer bob"}))
        self.assert_replay(scene.send({"Authorization": "Bearer ann", "address": "127.0.0.2"}), first)

    def test_the_id_of_a_transaction_may_differ(self):
        for credential in ({}, {"X-Token": "ann"}, {"Cookie": "v=1"}):
            self.assert_same("/order", credential | {"TX_XID": "1"}, credential | {"TX_XID": "2"})

    def test_the_refusal_names_the_remedy(self):
        scene = sender_cases.Scene("/content")
        self.assert_fresh(scene.send({"X-Token": "ann"}))
        self.assertIn("scope: public", self.assert_refused(scene.send({"X-Token": "bob"})))

    def test_concurrent_senders_do_not_share_the_response(self):
        scene = sender_cases.Scene("/content")
        users = ["ann", "bob"] * 3
        with concurrent.futures.ThreadPoolExecutor(len(users)) as pool:
            responses = list(pool.map(lambda user: scene.send({"X-Token": user}), users))
        served = {(user, body) for user, (status, _, body) in zip(users, responses, strict=True) if status < 300}
        self.assertEqual(len(served), 1, responses)
        self.assertEqual([status for status, _, _ in responses].count(200), 3, responses)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
