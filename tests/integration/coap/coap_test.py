"""Calls server.cpp with libcoap's coap-client, and with single datagrams."""
import random
import subprocess
import unittest

import datagrams as coap
from datagrams import ACK, CON, NON, Device, LossyRelay, Message
from effect_servers import PATIENCE, ServerTest, eventually

NEVER_SEPARATE = "600000"


class WithCoapClient(ServerTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        _, (cls.port, cls.dtls, cls.tcp) = cls.launch(NEVER_SEPARATE)
        _, (cls.eager, *_) = cls.launch("0")

    def start(self, *options, path="act", port=None, key=None, scheme="coap"):
        keyed = [] if key is False else ["-O", f"65001,{key or self.key}"]
        return subprocess.Popen(["coap-client-openssl", "-m", "post", "-B", str(PATIENCE), *keyed, *options,
                                 f"{scheme}://127.0.0.1:{port or self.port}/{path}"],
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def post(self, *options, **named):
        return self.start(*options, **named).communicate()[0].strip()

    def relay(self, port, lose):
        relay = LossyRelay(port, lose)
        self.addCleanup(relay.close)
        return relay

    def test_a_retry_from_a_restarted_device_is_replayed(self):
        first = self.post("-e", "open")
        self.assertRegex(first, r"^run \S+ open$")
        self.assertEqual(self.post("-e", "open"), first)
        self.assertEqual(self.post("-e", "open", "-N", port=self.eager), first)
        self.assertEqual(self.post("-e", "open", port=self.tcp, scheme="coap+tcp"), first)
        self.assertRegex(self.post("-e", "close"), "^4.22 mismatch")
        self.assertEqual(self.runs(), 1)

    def test_the_key_can_be_in_the_query_or_the_payload(self):
        first = self.post(path="by/query?id=q1&a=1", key=False)
        self.assertEqual(self.post(path="by/query?a=1&id=q1", key=False), first)
        first = self.post("-t", "json", "-e", '{"id": "p1", "a": 1}', path="by/payload", key=False)
        self.assertEqual(self.post("-t", "json", "-e", '{"a":1,"id":"p1"}', path="by/payload", key=False), first)
        self.assertRegex(self.post("-e", '{"id": "p2"}', path="by/payload", key=False), "^run")
        self.assertEqual([self.runs(key) for key in ("q1", "p1", "p2")], [1, 1, 1])
        self.assertRegex(self.post("-e", "text", path="by/payload", key=False), "^4.00 ")

    def test_a_lost_request_and_a_lost_response(self):
        relay = self.relay(self.port, lambda response: True)
        self.assertRegex(self.post("-l", "1", port=relay.port), "^run")
        self.assertEqual((relay.lost, self.runs()), (1, 1))

    def test_a_lost_separate_response(self):
        relay = self.relay(self.eager, lambda response: response.type == CON)
        client = self.start(port=relay.port, path="act?hold=1")
        eventually(lambda: self.runs() == 1)
        self.release()
        self.assertRegex(client.communicate()[0], "^run")
        self.assertEqual((relay.lost, self.runs()), (1, 1))

    def test_block_wise_bodies_in_both_directions(self):
        body = random.Random(1).randbytes(2500).hex()
        first = self.post("-b", "256", "-e", body)
        self.assertTrue(first.startswith("run") and first.endswith(" " + body), first)
        self.assertEqual(self.post("-b", "64", "-e", body), first)
        self.assertEqual(self.post("-e", body, port=self.eager), first)
        self.assertRegex(self.post("-e", body[:-1] + "!"), "^4.22 mismatch")
        self.assertEqual(self.runs(), 1)

    def test_a_lost_response_to_the_last_block(self):
        relay = self.relay(self.port, lambda response: response.code == 201)
        self.assertRegex(self.post("-b", "64", "-e", "x" * 200, port=relay.port), r"^run \S+ x{200}$")
        self.assertEqual((relay.lost, self.runs()), (1, 1))

    def test_a_body_above_the_limit(self):
        self.assertRegex(self.post("-e", "x" * 20_001), "4.13 body-too-large")
        self.assertEqual(self.runs(), 0)

    def test_each_dtls_identity_has_its_own_keys(self):
        def post(identity):
            return self.post("-k", "secret", "-u", identity, port=self.dtls, scheme="coaps")

        first = post("meter-1")
        self.assertRegex(first, "^run")
        self.assertNotEqual(post("meter-2"), first)
        self.assertEqual(post("meter-1"), first)
        self.assertEqual(self.runs(), 2)


def block(number, more):
    """The Block1 option for blocks of 1024 bytes."""
    return coap.BLOCK1, (number << 4 | more << 3 | 6).to_bytes(2, "big").lstrip(b"\0")


class WithDatagrams(ServerTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        _, (cls.port, *_) = cls.launch(NEVER_SEPARATE)

    def setUp(self):
        super().setUp()
        self.device = self.new_device(self.port)

    def new_device(self, port):
        device = Device(port, PATIENCE)
        self.addCleanup(device.socket.close)
        return device

    def own_server(self, *arguments):
        process, (port, *_) = self.launch(*arguments, cleanup=self.addCleanup)
        return process, self.new_device(port)

    def assert_problem(self, response, code, word):
        self.assertEqual((response.code, response.payload.split(b":")[0].decode()), (code, word), response.payload)
        self.assertNotIn(b"private", response.payload)

    def assert_replay(self, again, first):
        self.assertEqual((again.code, again.options, again.payload),
                         (first.code, [*first.options, (coap.REPLAYED, b"")], first.payload))

    def test_a_quick_response_is_piggybacked_and_replayed_with_its_options(self):
        request = self.device.request("act", self.key)
        first = self.device.exchange(request)
        self.assertEqual((first.type, first.code, first.id, first.token), (ACK, 201, request.id, request.token))
        self.assertEqual([number for number, _ in first.options], [coap.LOCATION_PATH] * 2 + [coap.CONTENT_FORMAT])
        self.assert_replay(self.device.exchange(request), first)
        again = self.device.post("act", self.key, kind=NON)
        self.assertEqual(again.type, NON)
        self.assert_replay(again, first)
        self.assertEqual(self.runs(), 1)

    def test_a_slow_handler_answers_separately_and_blocks_no_other_request(self):
        _, device = self.own_server("0")
        request = device.request("act", self.key, query=["hold=1"])
        for _ in range(2):  # as if the first acknowledgement was lost
            self.assertEqual(device.exchange(request), Message(ACK, 0, request.id))
        retry = device.request("act", self.key, query=["hold=1"])
        self.assertEqual(device.exchange(retry), Message(ACK, 0, retry.id))
        self.assertEqual(device.post("act", "another", kind=NON).code, 201)
        self.release()
        responses = {}
        while len(responses) < 2:
            response = device.receive()
            self.assertEqual((response.type, response.code), (CON, 201))
            device.send(Message(ACK, 0, response.id))
            responses[response.token] = response
        self.assert_replay(responses[retry.token], responses[request.token])
        self.assertEqual(self.runs(), 1)

    def test_a_server_restart_keeps_results_and_does_not_repeat_an_interrupted_handler(self):
        server, device = self.own_server(NEVER_SEPARATE, "operations.act.lock-expire-millis=1000")
        first = device.post("act", "finished")
        device.send(device.request("act", self.key, query=["hold=1"]))
        eventually(lambda: self.runs() == 1)
        server.kill()
        _, device = self.own_server(NEVER_SEPARATE)
        self.assert_replay(device.post("act", "finished"), first)
        self.assert_problem(device.post("act", self.key, query=["hold=1"]), 409, "outcome-unknown")
        self.assertEqual(self.runs(), 1)

    def test_stopping_answers_the_pending_request(self):
        server, device = self.own_server(NEVER_SEPARATE)
        device.send(device.request("act", self.key, query=["hold=1"]))
        eventually(lambda: self.runs() == 1)
        server.terminate()
        eventually(lambda: device.post("act", "while-stopping").code == 503)
        self.release()
        self.assertEqual(device.receive().code, 201)
        self.assertEqual(server.wait(PATIENCE), 0)

    def test_a_duplicate_that_may_not_wait_is_told_when_to_retry(self):
        _, impatient = self.own_server(NEVER_SEPARATE, "operations.act.duplicate-handler=throw")
        self.device.send(self.device.request("act", self.key, query=["hold=1"]))
        eventually(lambda: self.runs() == 1)
        refused = impatient.post("act", self.key, query=["hold=1"])
        self.release()
        self.assert_problem(refused, 503, "in-progress")
        self.assertGreater(int.from_bytes(refused.option(coap.MAX_AGE), "big"), 0)
        self.assertEqual(self.device.receive().code, 201)

    def test_pending_requests_are_limited(self):
        _, device = self.own_server(NEVER_SEPARATE)
        for _ in range(8):
            device.send(device.request("act", self.key, query=["hold=1"]))
        self.assert_problem(device.post("act", "ninth"), 503, "overloaded")
        self.release()
        self.assertEqual([device.receive().code for _ in range(8)], [201] * 8)
        self.assertEqual((self.runs(), self.runs("ninth")), (1, 0))

    def test_keys_are_bytes(self):
        keys = [b"\x00\xff", b"%00%FF", b'a "b", c\\', b"\xff" * 85]
        firsts = [self.device.post("act", key) for key in keys]
        self.assertEqual(len({first.payload for first in firsts if first.code == 201}), len(keys))
        for key, first in zip(keys, firsts, strict=True):
            self.assert_replay(self.device.post("act", key), first)

    def test_invalid_requests(self):
        missing = self.device.post("act")
        self.assert_problem(missing, 400, "key-missing")
        self.assertIn(b"option 65001", missing.payload)
        for key in (b"", b"k" * 300):
            self.assert_problem(self.device.post("act", key), 400, "key-invalid")
        self.assertEqual(self.device.post("act", self.key, options=[(coap.KEY, b"second")]).code, 400)
        self.assertEqual(self.device.post("act", self.key, code=4).code, 405)
        self.assertEqual(self.runs(), 0)

    def test_a_resource_without_a_key_is_refused(self):
        self.assertEqual(self.device.post("keyless", self.key).code, 404)
        self.assertIn(b"key-rule: automatic", self.device.post("keyless-refusal", self.key).payload)

    def test_each_method_is_an_operation(self):
        self.assertEqual([self.device.post("act", self.key, code=code).code for code in (2, 3, 3)], [201] * 3)
        self.assertEqual(self.runs(), 2)

    def test_codes_and_exceptions_of_the_handler(self):
        for query, first, second, runs in (("code=404", 404, 404, 1), ("code=429", 429, 429, 2),
                                           ("code=504", 504, 409, 1), ("code=200", 500, 409, 1),
                                           ("throw=Rejected", 403, 403, 1), ("throw=NotExecuted", 503, 503, 2),
                                           ("throw=other", 500, 409, 1)):
            responses = [self.device.post("act", query, query=[query]) for _ in range(2)]
            self.assertEqual(([one.code for one in responses], self.runs(query)), ([first, second], runs), query)
            self.assertNotIn(b"private", responses[0].payload)

    def test_an_atomic_handler_commits_with_its_record(self):
        self.assertEqual(self.device.post("atomic", "a", query=["throw=other"]).code, 500)
        self.assertEqual(self.device.post("atomic", "half", query=["code=500"]).code, 500)
        self.assertEqual([self.device.post("atomic", key).payload for key in "bbc"], [b"1", b"1", b"2"])

    def test_a_partial_body_never_runs(self):
        def send(number, more):
            payload = bytes([number]) * (1024 if more else 1)
            return self.device.post("act", self.key, payload, options=[block(number, more)])

        self.assert_problem(send(2, False), 408, "body-incomplete")
        self.assertEqual(send(0, True).code, 231)
        self.assert_problem(send(2, False), 408, "body-incomplete")
        self.assert_problem(send(20, True), 413, "body-too-large")
        self.assert_problem(self.device.post("act", self.key, options=[(coap.BLOCK2, b"\x16")]), 408, "body-incomplete")
        self.assertEqual(self.runs(), 0)
        for number in (1, 0):  # a late copy of block 0
            continued = send(number, True)
            self.assertEqual((continued.code, continued.option(coap.BLOCK1)), (231, block(number, True)[1]))
        last = send(2, False)
        self.assertEqual((last.code, last.option(coap.BLOCK1), self.runs()), (201, block(2, False)[1], 1))

    def test_abandoned_uploads_are_dropped(self):
        for n in range(50):
            self.assertEqual(self.device.post("act", f"up{n}", b"x" * 1024, options=[block(0, True)]).code, 231)
        self.assertEqual(self.device.post("act", "up0", b"x", options=[block(1, False)]).code, 408)
        self.assertEqual(self.device.post("act", "up49", b"x", options=[block(1, False)]).code, 201)

    def test_no_response_is_honoured(self):
        request = self.device.request("act", self.key, options=[(coap.NO_RESPONSE, b"\x02")])
        self.assertEqual(self.device.exchange(request), Message(ACK, 0, request.id))
        self.assertEqual(self.runs(), 1)

    def test_records_that_an_operator_settled(self):
        for n, (status, code, payload) in enumerate((("200", 204, b"by hand"), ("202", 204, b"by hand"),
                                                     ("201", 201, b"by hand"), ("404", 404, b"by hand"),
                                                     ("418", 400, b"by hand"), ("503", 500, b"by hand"),
                                                     ("", 412, b"done-not-stored"))):
            key = f"settled{n}"
            self.device.post("act", key, query=["throw=OutcomeUnknown"])
            self.assertEqual(self.device.post("settle", None, b"by hand", [f"id={key}", f"status={status}"]).code, 204)
            again = self.device.post("act", key, query=["throw=OutcomeUnknown"])
            self.assertEqual((again.code, again.payload.split(b":")[0], again.option(coap.REPLAYED), self.runs(key)),
                             (code, payload, b"", 1))


if __name__ == "__main__":
    unittest.main()
