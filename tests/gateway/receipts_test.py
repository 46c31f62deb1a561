#!/usr/bin/env python3
"""Routes with receipts: what closing an attempt decides, and when a missing receipt is no evidence."""
import json

from receipt_service import BASE, BODY, RECEIPTS, SECRET, Shop, committed, word
from support import NEBIS, GatewayTest, eventually, main, order, route
from wire import Closed, Message, chunk, head

QUICK_RECOVERY = {"lock_expire_millis": 2000, "processing_timeout_millis": 0, "scheduler_interval_millis": 200}


class ReceiptTest(GatewayTest):
    def setUp(self) -> None:
        super().setUp()
        self.shop = self.service.handler = Shop()

    def start_shop(self, top: dict | None = None, gateway: dict | None = None, **settings: object) -> None:
        self.start(top=top, store="sqlite", routes={"orders": route("/orders/**", **RECEIPTS | settings)},
                   **(gateway or {}))

    def records(self) -> dict[str, dict]:
        return {one["key"]: one for one in self.gateway.admin("/api/v1/records", "127.0.0.1").json()["records"]}

    def count(self, result: str) -> float:
        return self.gateway.metric(f'nebis_gateway_receipts_total{{operation="orders",result="{result}"}}')

    def lose(self, key: str, row: dict | None, **options: object) -> None:
        """Leaves an attempt that the gateway could not close at once."""
        self.shop.can_close = False
        self.shop.mishap(row)
        self.assert_retryable(self.post(key, **options), "upstream-failed", 502)
        self.shop.can_close = True

    def served(self, key: str) -> Message:
        return eventually(lambda: (response := self.post(key)).problem is None and response, "a decision")

    def assert_retryable(self, response: Message, problem: str, status: int = 503) -> None:
        self.assert_problem(response, status, problem)
        self.assertTrue(response.get("Retry-After"), response)

    def assert_recovered(self, response: Message, status: int = 201) -> None:
        self.assertEqual((response.status, response.body, response.get("Idempotency-Replayed")), (status, BODY, "true"))


class Closing(ReceiptTest):
    def test_request_names_the_attempt_of_its_claim(self) -> None:
        self.start_shop(gateway={"upstream": self.service.url + "/app"}, store_details="never")
        first = self.assert_fresh(self.post(target="/orders/a%20b?x=1"))
        self.assert_replay(self.post(target="/orders/a%20b?x=1"), first)
        [run] = self.shop.runs
        self.assertEqual((run.target, run.get("Nebis-Receipt-Path")), (f"/app{BASE}run?x=1", "/orders/a%20b"))
        self.assertEqual(self.records()["k1"]["receipt"], self.shop.last_id)
        self.assertAlmostEqual(int(self.shop.last_id[:10]), self.shop.time, delta=600)  # not the gateway's clock
        self.assertNotIn("Nebis-Receipt", repr(first))
        self.assert_runs(2)

    def test_only_the_receipt_frees_a_key_after_a_failure(self) -> None:
        self.start_shop(release_statuses=500, keep_statuses=501)
        cut_off = head("HTTP/1.1 201 Created", word("committed") | {"Content-Length": 9})
        failures = [(500, (500,)), (501, (501, b"", word("rolled-back"))), (503, (503, b"", {"Retry-After": 1})),
                    (500, (500, b"", {"Idempotency-Outcome": "not-executed"})), (413, (413,)), (503, ()), (503, (404,)),
                    (503, (503, b"", word("duplicate"))), (503, (500, b"x" * (2 << 20))),
                    (500, (500, b"", {"Content-Type": "text/event-stream"})),
                    (503, (lambda connection: connection.send(cut_off).close(),))]
        for number, (status, reply) in enumerate(failures):
            with self.subTest(number):
                self.shop.mishap(None, *reply)
                self.assertEqual(self.post(f"k{number}").status, status)
                self.shop.mishap(committed(), *reply)
                self.assertEqual(self.assert_fresh(self.post(f"k{number}")).body, BODY)
                self.assert_recovered(self.post(f"k{number}"))
        self.assertEqual([self.count("closed"), self.count("committed"), len(self.shop.runs) / 2], [len(failures)] * 3)

    def test_time_out_waits_for_the_running_transaction(self) -> None:
        upstreams = {"default": {"urls": self.service.url, "late_response_millis": 0}}
        self.start_shop(QUICK_RECOVERY, {"upstreams": upstreams}, timeout_millis=1000)
        gate = self.gate()
        self.shop.mishap({"outcome": "running"}, lambda _: gate.wait())
        self.assert_retryable(self.post(), "upstream-timeout", 504)
        self.assert_retryable(self.post(), "outcome-unknown")
        self.shop.rows[self.shop.last_id] = committed()
        self.assert_recovered(self.served("k1"))

    def test_killed_gateway_and_clients_that_never_return(self) -> None:
        self.start_shop(QUICK_RECOVERY)
        gate = self.gate()
        for key, row in (("done", committed()), ("undone", None)):
            self.shop.mishap(row, lambda _: gate.wait())
            self.connect().send(order(key))
            eventually(lambda key=key: key in [run.get("Idempotency-Key") for run in self.shop.runs], "the request")
        self.gateway.kill()
        self.start_shop(QUICK_RECOVERY)
        eventually(lambda: {one["outcome_ref"] for one in self.records().values()} == {"nebis:receipt"}, "recovery")
        shown = self.run_program(NEBIS, "records", "show", self.records()["undone"]["id"]).stdout
        self.assertRegex(shown, self.shop.last_id + r"\n.*the receipt freed the key")
        self.assert_recovered(self.post("done"))
        self.assert_fresh(self.post("undone"))

    def test_another_instance_closes_the_attempt(self) -> None:
        other = self.serve(self.shop, listening=False)
        self.start_shop(gateway={"upstream": [self.service.url, other.url]})
        self.shop.mishap(committed(), lambda _: (other.listen(), self.service.close()))
        self.assert_fresh(self.post())
        self.assertEqual(other.last.target, BASE + "close")

    def test_recovered_response_follows_the_status_rules(self) -> None:
        self.start_shop(release_statuses=[402, 500], unknown_statuses=418)
        unwritten = {"Nebis-Receipt-Writes": "none"}
        for number, (row, expected) in enumerate([
                (committed(429, unwritten), 201), (committed(402, unwritten), 201),
                (committed(307, unwritten | {"Location": "/orders/"}), 201),
                (committed(307, unwritten | {"Location": "/other"}), 307),
                (committed(422, unwritten), 422), (committed(500, unwritten), 500),
                (committed(418), "outcome-unknown"), (committed(body=None), "done-not-stored")]):
            with self.subTest(row):
                self.shop.mishap(row)
                self.assertEqual(self.post(f"now{number}").status, row["status"] if row["body"] else 409)
                self.lose(f"later{number}", row)
                for key in (f"now{number}", f"later{number}"):
                    retry = self.post(key)
                    self.assertEqual(retry.problem or retry.status, expected, key)

    def test_recovered_response_keeps_to_its_sender_and_its_cookie_rules(self) -> None:
        row = committed(headers={"Set-Cookie": "sid=new", "X-Shop": "thé", "Content-Length": "1"})
        ada, bob = {"Authorization": "Bearer ada"}, {"Authorization": "Bearer bob"}
        for replays in (False, True):
            self.start_shop(caller="credential-bound", key_expression="#query['id']", replay_cookies=replays)
            now, later = f"/orders?id=now{replays}", f"/orders?id=later{replays}"
            self.shop.mishap(row)
            self.assertEqual(self.post(headers=ada, target=now).get("Set-Cookie"), "sid=new")
            omitted = self.shop.runs[-1].get("Nebis-Receipt-Omit").split(",")
            self.assertEqual(("Set-Cookie" in omitted, "Authorization" in omitted), (not replays, True))
            self.assertIn("accesstoken", self.shop.runs[-1].get("Nebis-Receipt-Secrets").split(","))
            self.lose("k1", row, headers=ada, target=later)
            for target in (now, later):
                self.assert_problem(self.post(headers=bob, target=target), 409, "other-credential")
                self.assert_recovered(retry := self.post(headers=ada, target=target))
                self.assertEqual((retry.get("Set-Cookie"), retry.get("X-Shop")),
                                 ("sid=new" if replays else None, "thé"))
            self.gateway.stop()

    def test_broken_stream_stays_visibly_broken(self) -> None:
        self.start_shop()
        self.shop.mishap(committed(200),
                         lambda peer: peer.start_stream(headers=word("committed")).send(chunk(b"a")).close())
        connection = self.connect().send(order())
        response = connection.head()
        self.assertIsNone(response.get("Nebis-Receipt"))
        self.assertRaises(Closed, connection.body, response)
        self.assert_recovered(self.settled(), 200)

    def test_refusal_of_an_earlier_middleware_needs_no_closing(self) -> None:
        self.start_shop()
        for status in (401, 403):
            self.shop.mishap(None, status, BODY, word("unopened"))
            self.assert_fresh(self.post(), status)
        self.assert_recovered(self.post(), 403)
        self.assertEqual(self.shop.closes, [])

    def test_webhook_runs_until_it_has_committed(self) -> None:
        self.start(routes={"events": {"paths": "/**", "webhook": {"provider": "token", "secret": SECRET}} | RECEIPTS})
        self.shop.mishap(None, 500)
        self.shop.mishap(committed(body=None), 500)
        self.assertEqual([self.post(headers={"Authorization": SECRET}).status for _ in range(3)], [500, 200, 200])
        self.assertEqual(len(self.shop.runs), 2)


class Writes(ReceiptTest):
    def assert_retry(self, expected: int, status: int, headers: dict, acknowledgement: str = "committed") -> None:
        """The rule is the same for a response that arrives, one that is recovered at once, and one recovered later."""
        row, key = committed(status, headers), f"k{len(self.shop.runs)}"
        self.shop.mishap(row, status, BODY, headers | word(acknowledgement))
        responses = [self.post(key + "-sent")]
        keys = [key + "-sent"]
        if acknowledgement == "committed":
            self.shop.mishap(row)
            responses.append(self.post(key + "-now"))
            self.lose(key + "-later", row)
            keys += [key + "-now", key + "-later"]
        for response in responses:
            self.assertEqual((response.status, response.get("Nebis-Receipt-Writes")), (status, None))
        self.assertEqual([self.post(one).status for one in keys], [expected] * len(keys), (status, headers))

    def test_no_status_frees_the_key_after_a_write(self) -> None:
        self.start_shop(release_statuses=402)
        for status, headers in ((429, {}), (408, {}), (402, {}), (409, {"Retry-After": "1"}),
                                (307, {"Location": "/orders/"})):
            self.assert_retry(status, status, headers)

    def test_status_frees_the_key_on_evidence(self) -> None:
        self.start_shop()
        self.assert_retry(201, 429, {"Nebis-Receipt-Writes": "none"})
        self.assert_retry(201, 429, {"Idempotency-Outcome": "not-executed"})
        self.assert_retry(201, 429, {}, "rolled-back")
        self.assert_retry(201, 408, {"Nebis-Receipt-Writes": "none"})
        self.assert_retry(429, 429, {"Nebis-Receipt-Writes": "some"})
        self.assert_retry(429, 429, {"Idempotency-Outcome": "final"})

    def test_time_out_frees_the_key_only_after_its_attempt_is_closed(self) -> None:
        self.start_shop()
        self.shop.mishap(None, 408, BODY, word("unopened"))
        self.assertEqual(self.post().status, 408)
        self.assertEqual(self.shop.closes, [self.shop.last_id])
        self.assert_fresh(self.post())

    def test_middleware_that_does_not_report_writes_is_named(self) -> None:
        self.shop.reports_writes = False
        self.start_shop()
        self.assert_fresh(self.post())
        eventually(lambda: "does not say whether a handler has written" in self.gateway.log(), "the log")


class Doubts(ReceiptTest):
    def test_answer_that_proves_nothing_holds_the_key(self) -> None:
        self.start_shop(release_statuses=500)
        rows = [{"outcome": outcome} for outcome in ("running", "unsigned", "expired", "other-table", "gone", 7)]
        rows += [{"outcome": "closed", "id": "another"}, committed(99), committed() | {"body": "!"},
                 committed(headers={"X": "a\r\nY: b"}), committed() | {"headers": [[]]}]
        for number, row in enumerate(rows):
            self.shop.mishap(row, 500)
            self.assert_fresh(self.post(f"k{number}"), 500)
            self.assert_retryable(self.post(f"k{number}"), "outcome-unknown")
        self.assertEqual(len(self.shop.runs), len(rows))

    def test_effect_without_a_receipt_is_never_closed(self) -> None:
        self.start_shop()
        cases = [(502, (200,)), (502, (303,)), (502, (lambda connection: connection.start_stream(),)),
                 (200, (200, b"", word("unopened"))), (500, (500, b"", {"Idempotency-Outcome": "unknown"}))]
        for number, (status, reply) in enumerate(cases):
            self.shop.mishap(None, *reply)
            self.assertEqual(self.post(f"k{number}").status, status)
        self.assertEqual(self.count("outside-receipt"), len(cases))
        self.gateway.stop()
        self.start_shop(QUICK_RECOVERY)
        self.lose("newest", None)
        eventually(lambda: self.records()["newest"]["status"] == "fail", "recovery to pass the older records")
        for number in range(len(cases)):
            self.assert_retryable(self.post(f"k{number}"), "outcome-unknown")
        self.assertEqual(set(self.shop.closes), {self.shop.last_id})

    def test_claim_without_a_receipt_is_never_closed(self) -> None:
        self.start_shop()
        self.shop.mishap(None)
        self.assert_retryable(self.post(), "not-executed")
        with_receipts = self.gateway
        self.start(store="sqlite", routes={"orders": route("/orders/**")})
        self.answer(502)
        self.assert_fresh(self.post(), 502)
        self.service.handler = self.shop
        self.assert_retryable(with_receipts.exchange(order()), "outcome-unknown")
        self.assertEqual(len(self.shop.closes), 1)

    def test_code_without_the_middleware_runs_nothing(self) -> None:
        self.start_shop(QUICK_RECOVERY)
        self.assert_fresh(self.post("before"))
        self.answer(404)
        self.assert_retryable(self.post("sent"), "outcome-unknown")
        self.assert_retryable(self.post("unsent"), "not-executed")
        self.assert_recovered(self.post("before"))
        self.assertEqual([one.target for one in self.service.requests if one.body], [BASE + "run"] * 2)
        self.assertGreater(self.count("no-middleware"), 0)
        eventually(lambda: "the service has no receipt middleware" in self.gateway.log(), "the log")
        self.service.handler = self.shop
        for key in ("sent", "unsent"):
            self.assert_fresh(self.served(key))

    def test_replaced_table_serves_new_attempts_and_decides_no_old_one(self) -> None:
        self.start_shop()
        self.lose("old", committed())
        self.service.handler = Shop()
        self.assert_retryable(self.post("new"), "not-executed")
        self.assert_fresh(self.post("new"))
        self.assert_retryable(self.post("old"), "outcome-unknown")


class Setup(ReceiptTest):
    def test_clients_cannot_speak_the_protocol(self) -> None:
        self.start_shop(key_required=False)
        for start in ("/_nebis/receipts", "//_NEBIS//receipts", "/%5Fnebis%2freceipts", "/orders/../_nebis;a/receipts",
                      "http://shop.test/_nebis/receipts"):
            self.assert_problem(self.post(target=start + "/v1/close"), 404, "not-found")
        self.assert_runs(0)
        forged = dict.fromkeys(("Nebis-Receipt-Id", "nebis_receipt_path", "NEBIS-RECEIPT-SIGNATURE"), "forged")
        for key, body in (("k1", BODY), (None, b"plain")):
            self.assertEqual(self.post(key, headers=forged).body, body)
            self.assertNotIn("forged", repr(self.service.last))

    def test_service_below_a_path_is_found(self) -> None:
        self.shop.base = "/Shop"
        self.start(store="sqlite", routes={"orders": route("/Shop/orders/**", **RECEIPTS)})
        self.lose("k1", committed(), target="/Shop/orders/7")
        [run] = self.shop.runs
        self.assertEqual((run.target, run.get("Nebis-Receipt-Path")), (f"/Shop{BASE}run", "/orders/7"))
        self.assert_problem(self.post(target=f"/Shop{BASE}close"), 404, "not-found")
        self.assertIn("ok, table", self.run_program(NEBIS, "doctor").stdout)
        self.gateway.stop()
        self.start(store="sqlite", routes={"orders": route("/Shop/orders/**", **RECEIPTS)})
        self.assert_recovered(self.post(target="/Shop/orders/7"))

    def test_receipts_without_paths_are_refused(self) -> None:
        for settings, code in ({"caller": "public"}, 5), (route(), 0), (route("/**"), 0):
            self.configure(routes={"orders": settings | RECEIPTS})
            result = self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml")
            self.assertEqual((result.returncode, "needs `paths`" in result.stderr), (code, code != 0))

    def test_observe_mode_sends_plain_requests(self) -> None:
        self.start_shop(enforcement="observe")
        self.assertEqual(self.post().body, b"plain")
        self.assert_runs(1)

    def test_settings_that_contradict_receipts_are_refused(self) -> None:
        for text, settings in [("at least 32", {"receipts": {"secret": "short"}}), ("receipts", {"receipts": True}),
                               ("write the secret", {"receipts": {"secret": ""}}), ("has no secret", {"receipts": {}}),
                               ("has no secret", {"receipts": None}),
                               ("cannot read", {"receipts": {"secret_file": "missing"}}),
                               ("also has a resolver", {"resolver_url": "/ask"}), ("execute", {"mode": "mark"}),
                               ("on-unknown", {"on_unknown": "retry"})]:
            self.configure(routes={"orders": route(**RECEIPTS | settings)})
            result = self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml")
            self.assertEqual(result.returncode, 5, settings)
            self.assertIn(text, result.stderr)

    def test_stored_server_error_is_shown_with_its_remedy(self) -> None:
        self.start_shop()
        self.shop.mishap(committed(500))
        self.post()
        shown = self.run_program(NEBIS, "records", "show", self.records()["k1"]["id"]).stdout
        self.assertRegex(shown, r"retries get +the stored error, with the status 500\nnext .*nebis records settle")

    def test_doctor_checks_each_instance_and_shows_the_decisions(self) -> None:
        (self.folder / "secret").write_text(f"{SECRET},{'x' * 32}\n")
        other = self.serve(self.shop)
        self.start_shop(gateway={"upstream": [self.service.url, other.url]}, receipts={"secret_file": "secret"})
        self.shop.mishap(None, 500)
        self.post()
        (self.folder / "metrics").write_bytes(self.gateway.admin("/metrics").body)
        self.assertIn("orders: receipts: 1 closed", self.run_program(NEBIS, "doctor", "--metrics=metrics").stdout)
        found = json.loads(self.run_program(NEBIS, "doctor", "--config=nebis.yaml", "--metrics=metrics",
                                            "--json").stdout)
        self.assertEqual([one["table"] for one in found["receipt_middleware"]], [self.shop.identity] * 2)
        self.assertEqual(found["receipts"], {"orders": {"closed": 1}})
        stranger = Shop()
        stranger.secret = "another"
        for handler, code, text in ((self.shop, 0, "ok"), (other.create, 1, "no receipt middleware.*proxy"),
                                    (Shop(), 1, "another receipt table"), (stranger, 1, "signature")):
            other.handler = handler
            result = self.run_program(NEBIS, "doctor")
            self.assertEqual(result.returncode, code, result.stderr)
            self.assertRegex(result.stdout, f":{other.port}: .*{text}")


if __name__ == "__main__":
    main()
