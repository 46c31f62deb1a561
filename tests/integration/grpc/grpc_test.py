"""Calls server.cpp with grpcio, through the synchronous and the callback API."""
import collections
import concurrent.futures
import contextlib
import json
import os
import re
import sqlite3
import subprocess
import unittest
import unittest.mock
from pathlib import Path

import grpc
from bank_pb2 import ErrorInfo, Payment, Receipt, Settlement, Status
from effect_servers import PATIENCE, ServerTest, eventually
from google.protobuf.any_pb2 import Any
from grpc import StatusCode

RETRIES = {"methodConfig": [{"name": [{"service": "bank.Bank"}], "retryPolicy": {
    "maxAttempts": 5, "initialBackoff": "0.05s", "maxBackoff": "1s", "backoffMultiplier": 2,
    "retryableStatusCodes": ["UNAVAILABLE", "ABORTED"]}}]}
Ending = collections.namedtuple("Ending", "code text trailers")


def connect(*ports, retries=False):
    options = [("grpc.enable_http_proxy", 0), ("grpc.service_config", json.dumps(RETRIES if retries else {}))]
    return grpc.insecure_channel("ipv4:" + ",".join(f"127.0.0.1:{port}" for port in ports), options)


def ending(call):
    text = call.result().text if call.code() == StatusCode.OK else call.details()
    return Ending(call.code(), text, dict(call.trailing_metadata() or ()))


class Cases:
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (cls.folder / "nebis.yaml").write_text(json.dumps(
            {"nebis": {"idempotent": {"operations": {"bank.Bank/PayByContent": {"key-rule": "automatic"}}}}}))
        cls.ports = [cls.launch(cls.api)[1][0] for _ in range(3)]
        cls.channels = [cls.enterClassContext(connect(port)) for port in cls.ports]

    def start(self, payment=None, *, method="Pay", on=0, key=None, metadata=(), timeout=PATIENCE, **fields):
        channel = self.channels[on] if isinstance(on, int) else on
        wire = payment if isinstance(payment, bytes) else (payment or Payment(**fields)).SerializeToString()
        keyed = [] if key is False else [("idempotency-key", key or self.key)]
        stub = channel.unary_unary(f"/bank.Bank/{method}", None, Receipt.FromString)
        return stub.future(wire, metadata=[*keyed, *metadata], timeout=timeout)

    def call(self, *arguments, **named):
        return ending(self.start(*arguments, **named))

    def own_server(self, *settings):
        process, (port,) = self.launch(self.api, *settings, cleanup=self.addCleanup)
        return process, port, self.enterContext(connect(port))

    def waiting(self, on):
        metrics = self.call(method="Metrics", on=on).text
        return int(re.search(r'nebis_waiting_duplicates\{operation="pay"\} (\d+)', metrics)[1])

    def assert_problem(self, answer, code, word):
        self.assertEqual((answer.code, answer.trailers.get("idempotency-status")), (code, word), answer.text)
        status = Status.FromString(answer.trailers["grpc-status-details-bin"])
        self.assertEqual((status.code, status.message), (code.value[0], answer.text))
        self.assertEqual(ErrorInfo.FromString(status.details[0].value).reason, word.upper().replace("-", "_"))
        self.assertNotIn("private", answer.text)

    def assert_replay(self, again, first):
        trailers = {name: value for name, value in first.trailers.items() if name != "x-session"}
        self.assertEqual(again, first._replace(trailers={**trailers, "idempotency-replayed": "true"}))

    def test_a_replay_has_the_message_the_chosen_trailers_and_a_marker(self):
        for method in ("Pay", "PayLater"):
            first = self.call(method=method, key=method, cents=5)
            self.assertEqual(first.code, StatusCode.OK)
            self.assertEqual(first.trailers, {"x-receipt": first.text, "proof-bin": b"\0\xff", "x-session": "private"})
            for server in (0, 1):
                again = self.call(method=method, key=method, cents=5, on=server, timeout=2 * PATIENCE)
                self.assert_replay(again, first)
            self.assertEqual(self.runs(method), 1)

    def test_a_credential_trailer_reaches_only_the_first_caller(self):
        first = self.call(key="login", exception="credential")
        self.assertEqual(first.trailers.pop("authorization"), "Bearer secret")
        self.assert_replay(self.call(key="login", exception="credential", timeout=2 * PATIENCE), first)

    def test_a_final_error_is_replayed_with_its_details(self):
        first = self.call(code=5)
        self.assertEqual((first.code, first.text[:3]), (StatusCode.NOT_FOUND, "für"))
        self.assertEqual(first.trailers["grpc-status-details-bin"], b"\x08\0\x12\x01!")
        self.assert_replay(self.call(code=5, on=1), first)
        self.assertEqual(self.runs(), 1)

    def test_the_same_fields_in_other_bytes_are_a_retry(self):
        def labels(*names):  # concatenated messages merge, which fixes the order on the wire
            return b"".join(Payment(labels={name: name}).SerializeToString() for name in names)

        def wire(order, inner, **fields):
            extra = Any(type_url="type.googleapis.com/bank.Payment", value=labels(*inner))
            rest = {"rates": [0.1, float("nan")], "signature": b"\xff\0", **fields}
            return labels(*order) + Payment(extra=extra, **rest).SerializeToString()

        first = self.call(wire("abc", "xyz"))
        explicit_zero = b"\x10\x00"
        for same in (wire("cba", "xyz"), wire("abc", "zyx"), wire("abc", "xyz", sent_at="now"),
                     explicit_zero + wire("abc", "xyz")):
            self.assert_replay(self.call(same, on=1), first)
        unknown_field = b"\xa0\x06\x01"
        for other in (wire("abd", "xyz"), wire("abc", "xyw"), wire("abc", "xyz", cents=1),
                      wire("abc", "xyz", rates=[0.1]), wire("abc", "xyz", signature=b"\xfe\0"),
                      wire("abc", "xyz") + unknown_field):
            self.assert_problem(self.call(other, on=1), StatusCode.INVALID_ARGUMENT, "mismatch")
        self.assertEqual(self.runs(), 1)

    def test_large_numbers_and_an_any_of_unknown_type_keep_their_differences(self):
        def payment(cents, value):
            return Payment(cents=cents, extra=Any(type_url="example.com/not.Linked", value=value))

        first = self.call(payment(2**62, b"\xff"))
        self.assert_replay(self.call(payment(2**62, b"\xff")), first)
        for other in (payment(2**62 + 1, b"\xff"), payment(2**62, b"\xfe")):
            self.assert_problem(self.call(other), StatusCode.INVALID_ARGUMENT, "mismatch")

    def test_the_limit_applies_to_the_message_as_it_was_sent(self):
        large = {"method": "PayOrder", "key": False, "order_id": self.key, "signature": bytes(900_000)}
        first = self.call(**large)
        self.assertEqual(first.code, StatusCode.OK, first.text)
        self.assert_replay(self.call(**large), first)
        self.assertEqual(self.call(signature=bytes(1_100_000)).code, StatusCode.RESOURCE_EXHAUSTED)

    def test_the_key_can_be_a_field(self):
        first = self.call(method="PayOrder", key=False, order_id="订单-1")
        self.assert_replay(self.call(method="PayOrder", key="other", order_id="订单-1", on=1), first)
        self.assertEqual(self.runs("订单-1"), 1)
        self.assert_problem(self.call(method="PayOrder"), StatusCode.INVALID_ARGUMENT, "key-missing")

    def test_invalid_calls_do_not_run(self):
        self.assert_problem(self.call(key=False), StatusCode.INVALID_ARGUMENT, "key-missing")
        self.assert_problem(self.call(key="k" * 300), StatusCode.INVALID_ARGUMENT, "key-invalid")
        self.assertEqual(self.call(metadata=[("idempotency-key", "second")]).code, StatusCode.INVALID_ARGUMENT)
        self.assert_problem(self.call(order_id="x" * 20_000), StatusCode.RESOURCE_EXHAUSTED, "body-too-large")
        self.assertEqual(self.runs(), 0)

    def test_each_caller_has_its_own_keys(self):
        ada, bob = (self.call(metadata=[("user", name)]) for name in ("ada", "bob"))
        self.assertNotEqual(ada.text, bob.text)
        self.assert_replay(self.call(metadata=[("user", "ada")]), ada)
        self.assertEqual(self.call(metadata=[("user", "mallory")]).code, StatusCode.UNAUTHENTICATED)
        self.assertEqual(self.call(metadata=[("user", "broken")]).code, StatusCode.INTERNAL)
        self.assertEqual(self.runs(), 2)

    def test_hedged_calls_all_get_the_one_result(self):
        calls = [self.start(hold=True)]
        eventually(lambda: self.runs() == 1)
        calls += [self.start(hold=True, on=server) for server in (1, 2)]
        eventually(lambda: self.waiting(1) == self.waiting(2) == 1)
        self.assertFalse(any(call.done() for call in calls))
        self.release()
        first, *copies = map(ending, calls)
        self.assertEqual(first.code, StatusCode.OK)
        for copy in copies:
            self.assert_replay(copy, first)
        self.assertEqual(self.runs(), 1)

    def test_the_first_of_hedged_calls_to_end_is_ok(self):
        def hedge(key):
            first = concurrent.futures.Future()
            calls = [self.start(key=key, on=server) for server in range(3)]
            for call in calls:
                call.add_done_callback(lambda done: first.done() or first.set_result(done))
            winner = first.result()
            for call in calls:
                call.cancel()
            return winner.code()

        keys = [f"hedge-{n}" for n in range(60)]
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            self.assertEqual(set(pool.map(hedge, keys)), {StatusCode.OK})
        self.assertEqual({self.runs(key) for key in keys}, {1})

    def test_a_cancelled_duplicate_stops_waiting_and_a_cancelled_owner_is_recorded(self):
        owner = self.start(hold=True)
        eventually(lambda: self.runs() == 1)
        duplicate = self.start(hold=True, on=1)
        eventually(lambda: self.waiting(1) == 1)
        duplicate.cancel()
        owner.cancel()
        self.assertEqual(self.call(hold=True, on=2, timeout=0.2).code, StatusCode.DEADLINE_EXCEEDED)
        eventually(lambda: self.waiting(1) == self.waiting(2) == 0)
        self.release()
        again = self.call(hold=True, on=1)
        self.assertEqual((again.code, again.trailers["idempotency-replayed"], self.runs()), (StatusCode.OK, "true", 1))

    def test_a_duplicate_that_may_not_wait_is_told_when_to_retry(self):
        _, _, impatient = self.own_server("operations.pay.duplicate-handler=throw")
        owner = self.start(hold=True)
        eventually(lambda: self.runs() == 1)
        refused = self.call(hold=True, on=impatient)
        self.release()
        self.assert_problem(refused, StatusCode.ABORTED, "in-progress")
        details = Status.FromString(refused.trailers["grpc-status-details-bin"]).details
        self.assertEqual(details[1].type_url, "type.googleapis.com/google.rpc.RetryInfo")
        first = ending(owner)
        self.assert_replay(self.call(hold=True, on=impatient), first)

    def test_a_retrying_client_does_not_repeat_an_unknown_outcome(self):
        retrying = self.enterContext(connect(self.ports[0], retries=True))
        answer = self.call(code=StatusCode.UNAVAILABLE.value[0], on=retrying)
        self.assert_problem(answer, StatusCode.FAILED_PRECONDITION, "outcome-unknown")
        self.assertEqual(self.runs(), 1)

    def test_a_retrying_client_repeats_what_was_not_executed(self):
        retrying = self.enterContext(connect(self.ports[0], retries=True))
        self.assertEqual(self.call(code=StatusCode.ABORTED.value[0], on=retrying).code, StatusCode.ABORTED)
        self.assertEqual(self.runs(), 5)

    def test_a_retrying_client_survives_a_killed_server_without_a_second_run(self):
        victim, port, _ = self.own_server("operations.pay.lock-expire-millis=1000")
        retrying = self.enterContext(connect(port, self.ports[1], retries=True))
        call = self.start(hold=True, on=retrying)
        eventually(lambda: self.runs() == 1)
        victim.kill()
        self.release()
        self.assert_problem(ending(call), StatusCode.FAILED_PRECONDITION, "outcome-unknown")
        self.assertEqual(self.runs(), 1)

    def test_statuses_that_leave_the_outcome_open(self):
        for method in ("Pay", "PayLater"):
            for code in (StatusCode.UNAVAILABLE, StatusCode.DEADLINE_EXCEEDED, StatusCode.CANCELLED,
                         StatusCode.UNKNOWN):
                call = {"method": method, "key": method + code.name, "code": code.value[0]}
                # These two are a 499 and a 500, after which a client may give its key up.
                is_refusal = code in (StatusCode.CANCELLED, StatusCode.UNKNOWN)
                self.assertEqual(self.call(**call).code, StatusCode.FAILED_PRECONDITION if is_refusal else code)
                self.assert_problem(self.call(**call), StatusCode.FAILED_PRECONDITION, "outcome-unknown")
                self.assertEqual(self.runs(call["key"]), 1)

    def test_exceptions(self):
        unknown = (StatusCode.FAILED_PRECONDITION, "outcome-unknown")
        for exception, first, second, runs in (
                ("Rejected", (StatusCode.PERMISSION_DENIED, "rejected"), (StatusCode.PERMISSION_DENIED, "rejected"), 1),
                ("NotExecuted", (StatusCode.UNAVAILABLE, "not-executed"), (StatusCode.UNAVAILABLE, "not-executed"), 2),
                ("OutcomeUnknown", unknown, unknown, 1),
                ("other", unknown, unknown, 1),
                ("trailer", unknown, unknown, 1)):
            self.assert_problem(self.call(key=exception, exception=exception), *first)
            self.assert_problem(self.call(key=exception, exception=exception, on=1), *second)
            self.assertEqual(self.runs(exception), runs)

    def test_a_dropped_responder_leaves_the_outcome_unknown(self):
        for _ in range(2):
            self.assert_problem(self.call(method="PayLater", exception="drop"), StatusCode.FAILED_PRECONDITION,
                                "outcome-unknown")

    def test_an_atomic_handler_commits_with_its_record(self):
        self.assertEqual(self.call(method="PayAtomically", key="a", exception="other").code, StatusCode.INTERNAL)
        self.assertEqual(self.call(method="PayAtomically", key="b", code=10).code, StatusCode.ABORTED)
        first = self.call(method="PayAtomically")
        self.assertEqual(first.text, "1")
        self.assert_replay(self.call(method="PayAtomically", on=1), first)
        self.assertEqual(self.call(method="PayAtomically", key="c").text, "2")

    def test_an_error_status_rolls_an_atomic_body_back(self):
        for claim in ("before", "inside"):
            with self.subTest(claim=claim):
                self.check_rollback(claim)

    def check_rollback(self, claim):
        store = ("driver=sqlite", f"path=rollback-{claim}.db", "create-schema=true")
        settings = (f"claim={claim}", *(f"datasources.primary.{setting}" for setting in store))
        one, other = (self.own_server(*settings)[2] for _ in range(2))
        for _ in range(2):
            self.assertEqual(self.call(method="PayAtomically", on=one, key="fault", code=13),
                             (StatusCode.INTERNAL, "", {}))
        refusal = self.call(method="PayAtomically", on=one, key="refusal", code=11)
        self.assertEqual(refusal, (StatusCode.OUT_OF_RANGE, "", {}))
        for server in (one, other):
            self.assert_replay(self.call(method="PayAtomically", on=server, key="refusal", code=11), refusal)
        self.assertEqual(self.call(method="PayAtomically", on=one).text, "1")

    def test_fields_that_one_server_lacks_change_neither_key_nor_hash(self):
        with unittest.mock.patch.dict(os.environ, SERVER=os.environ["OLDER_SERVER"]):
            older = self.own_server()[2]
        payment = Payment(order_id=self.key, cents=5, signature=b"s", parts={1: Payment(cents=2, rates=[1, 2])},
                          earlier=[Payment(cents=4), Payment(cents=3)], split={2: Payment(cents=1)},
                          refund=Payment(cents=7, labels={"a": "b"}, rates=[3]))
        payment.extra.Pack(Payment(cents=6, signature=b"t"))
        for key in (self.key, False):
            first = self.call(payment, method="PayByContent", key=key, on=older)
            self.assert_replay(self.call(payment, method="PayByContent", key=key), first)
        payment.parts[1].cents = 3
        self.assert_problem(self.call(payment, method="PayByContent"), StatusCode.INVALID_ARGUMENT, "mismatch")

    def test_noise_is_left_out_of_maps_and_lists(self):
        def call(noise, rate=1):
            inner = Payment(cents=1, sent_at=str(noise))
            return self.call(method="PayByContent", labels={"trace": str(noise)}, parts={7: inner}, earlier=[inner],
                             rates=[noise, rate])

        first = call(1)
        self.assert_replay(call(2), first)
        self.assert_problem(call(1, rate=2), StatusCode.INVALID_ARGUMENT, "mismatch")

    def test_the_time_of_the_client_is_noise(self):
        for key in (self.key, False):
            first = self.call(method="PayByContent", key=key, order_id=self.key, client_request_time=1)
            self.assert_replay(self.call(method="PayByContent", key=key, order_id=self.key, client_request_time=2),
                               first)

    def old_store(self, name):
        """Returns the settings of a store that release 0.8.0 has used."""
        with contextlib.closing(sqlite3.connect(self.folder / name)) as database:
            database.execute("PRAGMA journal_mode = WAL")
            database.executescript(Path(__file__).with_name("scheme_3.sql").read_text() +
                                   "UPDATE idempotent_record SET expire_time = (unixepoch() + 3600) * 1000")
        return "datasources.primary.driver=sqlite", f"datasources.primary.path={name}"

    def test_a_server_that_hashes_the_time_of_the_client_shares_its_records(self):
        store = self.old_store("client-time.db")
        # It does not know the field, so it gives the message the key and the hash that release 0.8.0 does.
        with unittest.mock.patch.dict(os.environ, SERVER=os.environ["OLDER_SERVER"]):
            older = self.own_server(*store)[2]
        newer = self.own_server(*store)[2]
        payment = Payment(order_id=self.key, client_request_time=1)
        for key in (self.key, False):
            first = self.call(payment, method="PayByContent", key=key, on=older)
            self.assert_replay(self.call(payment, method="PayByContent", key=key, on=newer), first)

    def test_records_of_hash_scheme_3_still_answer(self):
        upgraded = self.own_server(*self.old_store("scheme-3.db"))[2]
        for key, text in (("scheme-3", "run 26675.1"), (False, "run 26675.2")):
            first = Ending(StatusCode.OK, text, {"x-receipt": text, "proof-bin": b"\0\xff"})
            self.assert_replay(self.call(method="PayByContent", key=key, order_id="scheme-3", on=upgraded), first)

    def test_a_reply_that_is_too_large_to_store_reaches_the_first_caller(self):
        self.assertGreater(len(self.call(padding=20_000).text), 20_000)
        self.assert_problem(self.call(padding=20_000, on=1), StatusCode.ALREADY_EXISTS, "done-not-stored")

    def test_a_locked_store_is_unavailable_and_nothing_runs(self):
        database = sqlite3.connect(self.folder / "nebis.db", isolation_level=None, timeout=PATIENCE)
        self.addCleanup(database.close)
        store = ("driver=sqlite", "path=nebis.db", "busy-timeout-millis=50")  # so it ends well before the budget
        _, _, channel = self.own_server(*(f"datasources.primary.{setting}" for setting in store))
        database.execute("BEGIN IMMEDIATE")
        self.assert_problem(self.call(on=channel), StatusCode.UNAVAILABLE, "overloaded")
        self.assertEqual(self.runs(), 0)

    def test_records_that_an_operator_settled(self):
        not_stored = (StatusCode.ALREADY_EXISTS, "This request has completed, but its response is not stored.")
        for n, (settlement, expected) in enumerate((
                ({"status": 200, "body": '{"text": "by hand"}'}, (StatusCode.OK, "by hand")),
                ({"body": "response_of"}, (StatusCode.OK, "resolved")),
                ({"status": 404, "body": "no such order"}, (StatusCode.NOT_FOUND, "no such order")),
                ({"status": 503, "body": "broken"}, (StatusCode.INTERNAL, "broken")),
                ({"status": 200, "body": "paid by phone"}, not_stored),
                ({"status": 200, "body": '{"other": 1}'}, not_stored),
                ({"status": 200}, not_stored),
                ({"tombstone": True}, not_stored))):
            key, payment = f"settled-{n}", Payment(exception="OutcomeUnknown")
            self.call(payment, key=key)
            settled = self.call(Settlement(key=key, payment=payment, **settlement), method="Settle")
            self.assertEqual(settled.text, "settled")
            again = self.call(payment, key=key, on=1)
            self.assertEqual((again.code, again.text), expected)
            self.assertEqual((again.trailers["idempotency-replayed"], self.runs(key)), ("true", 1))


class Synchronous(Cases, ServerTest):
    api = "synchronous"


class Callback(Cases, ServerTest):
    api = "callback"


class Wrapping(ServerTest):
    def wrap(self, method, key="#request.order_id", *settings):
        return subprocess.run([os.environ["SERVER"], "wrap", method, key, *settings], cwd=self.folder, text=True,
                              stdout=subprocess.PIPE, check=False).stdout

    def test_the_operation_is_named_after_the_method(self):
        self.assertEqual(self.wrap("/bank.Bank/Pay"), "bank.Bank/Pay\n")

    def test_mark_mode_needs_no_other_setting(self):
        self.assertEqual(self.wrap("bank.Bank/PayOrder", "#request.order_id", "mode=mark"), "bank.Bank/PayOrder\n")

    def test_a_method_must_name_its_key_or_choose_the_fallback_to_its_content(self):
        self.assertIn("names no key", self.wrap("bank.Bank/Pay", ""))
        self.assertEqual(self.wrap("bank.Bank/PayLater", "", "key-rule=automatic"), "bank.Bank/PayLater\n")

    def test_mistakes_are_refused(self):
        self.assertIn("a streaming method cannot be replayed", self.wrap("bank.Bank/Watch"))
        self.assertIn("a streaming method cannot be replayed", self.wrap("bank.Bank/Upload"))
        self.assertIn("write the full name", self.wrap("Pay"))
        self.assertIn("it takes bank.Settlement", self.wrap("bank.Bank/Settle"))
        self.assertRegex(self.wrap("bank.Bank/Pay", "#request.orderId"), 'no field "orderId".*order_id, cents')


if __name__ == "__main__":
    unittest.main()
