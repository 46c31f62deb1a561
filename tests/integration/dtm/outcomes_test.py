#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The record follows dtm's decision, and branches and the gateway answer in dtm's terms."""
import concurrent.futures
import json
import ssl
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from rig import NEBIS, Dtm, Reply, Service, Shop, eventually, free_port, main, send

CONFIRMED = ["stock try", "wallet try", "wallet confirm", "stock confirm"]
CANCELLED = ["stock try", "stock cancel"]


class Outcomes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dtm = Dtm()
        cls.addClassCleanup(cls.dtm.close)

    def shop(self, **settings):
        return self.enterContext(Shop(self.dtm, **settings))

    def gate(self):
        event = threading.Event()
        self.addCleanup(event.set)
        return event

    def background(self, function, *arguments):
        pool = concurrent.futures.ThreadPoolExecutor(1)
        self.addCleanup(pool.shutdown, wait=False)
        return pool.submit(function, *arguments)

    def scripted(self, status_for):
        """Returns a branch without Nebis, and its step. `status_for(op)` gives each reply's status."""
        service = Service(lambda connection, message: connection.reply(
            status_for(message.line.split("op=")[1].split("&")[0].split()[0]), b"{}"))
        self.addCleanup(service.close)
        return service, {"name": "scripted", "url": service.url + "/branch?own=1", "payload": "{}"}

    def test_tcc_commits_once_and_is_replayed_without_dtm(self):
        shop = self.shop()
        order = {"tcc": [shop.step("stock", result='{"held":"茶"}'), shop.step("wallet", result="paid")]}
        first = shop.order(order)
        self.assertEqual(json.loads(first.body), {"gid": shop.gids[0], "results": '{"held":"茶"}"paid"'})
        self.assertEqual(shop.effects(), {shop.gids[0]: CONFIRMED})
        shop.calls.clear()
        self.assertEqual(shop.order(order), (201, first.body, True))
        self.assertEqual(shop.calls, [])

    def test_a_refused_try_cancels_the_others_and_is_replayed(self):
        shop = self.shop()
        order = {"tcc": [shop.step("stock"), shop.step("wallet", refuse="ONGOING dispute")]}
        for replayed in (False, True):
            reply = shop.order(order)
            self.assertEqual((reply.status, json.loads(reply.body)["detail"], reply.replayed),
                             (422, "ONGOING dispute", replayed))
        self.assertEqual(shop.effects(), {shop.gids[0]: CANCELLED})

    def test_a_rollback_lets_the_order_run_again(self):
        shop = self.shop()
        for _ in range(2):
            self.assertEqual(shop.order({"tcc": [shop.step("stock")], "throw": 1}).status, 500)
        self.assertEqual(shop.effects(), {shop.gids[0]: CANCELLED, shop.gids[1]: CANCELLED})

    def test_a_handler_cannot_commit_after_a_failed_try(self):
        shop = self.shop()
        reply = shop.order({"tcc": [shop.step("stock"), shop.step("wallet", refuse="no")], "swallow": 1})
        self.assertEqual((reply.status, shop.record_status()), (503, "FAIL"))
        self.assertEqual(shop.effects(), {shop.gids[0]: CANCELLED})

    def test_a_repeated_name_is_one_branch(self):
        shop = self.shop()
        self.assertEqual(shop.order({"tcc": [shop.step("stock")] * 3}).status, 201)
        self.assertEqual(shop.calls.count("registerBranch"), 1)
        self.assertEqual(shop.effects(), {shop.gids[0]: ["stock try", "stock confirm"]})

    def test_mistakes_are_named_and_roll_back(self):
        for wrong, message in (
                (lambda shop: {"tcc": [shop.step("stock"), shop.step("stock", n=2)]}, "another branch named 'stock'"),
                (lambda shop: {"tcc": [shop.step("stock"), {"name": "a b", "url": "x"}]}, "invalid name"),
                (lambda shop: {"tcc": [shop.step("stock"), {"name": "b", "url": "wallet/pay"}]}, "invalid URL"),
                (lambda shop: {"tcc": [shop.step("stock")], "saga": [shop.step("wallet")]}, "both TCC branches and")):
            with self.subTest(message), Shop(self.dtm) as shop:
                self.assertEqual(shop.order(wrong(shop)).status, 500)
                self.assertIn(message, shop.log())
                self.assertEqual(shop.effects(), {shop.gids[0]: CANCELLED})

    def test_a_try_is_repeated_while_it_runs_or_stumbles(self):
        shop, tries = self.shop(), [425, 500, 425, 200]
        branch, step = self.scripted(lambda op: tries.pop(0) if op == "try" else 200)
        self.assertEqual(shop.order({"tcc": [step]}).status, 201)
        self.assertEqual((tries, branch.runs), ([], 5))

    def test_a_failing_confirm_is_a_commit_and_is_not_skipped(self):
        shop, healthy = self.shop(), self.gate()
        _, step = self.scripted(lambda op: 500 if op == "confirm" and not healthy.is_set() else 200)
        shop.intercept = lambda call, forward: (forward(), None)[1] if call == "submit" else forward()
        self.assertEqual(shop.order({"tcc": [shop.step("stock"), step]}).status, 201)
        self.assertEqual((self.dtm.status(shop.gids[0]), shop.calls.count("submit")), ("submitted", 1))
        healthy.set()
        eventually(lambda: shop.effects()[shop.gids[0]] == ["stock try", "stock confirm"], "the confirm")

    def test_no_new_attempt_starts_before_the_cancels_are_done(self):
        shop, healthy = self.shop(), self.gate()
        _, step = self.scripted(lambda op: 200 if healthy.is_set() else 500)
        order = {"tcc": [shop.step("stock"), step]}
        for _ in range(2):
            self.assertEqual(shop.order(order).status, 409)
        self.assertEqual((shop.record_status(), len(shop.gids)), ("UNKNOWN", 1))
        healthy.set()
        self.assertEqual(shop.final(order).status, 201)
        self.assertEqual(shop.effects()[shop.gids[0]], CANCELLED)

    def test_nothing_is_replayed_before_the_commit_and_a_timeout_rolls_back(self):
        shop, go = self.shop(**{"transaction-timeout-millis": 1000}), self.gate()
        shop.intercept = lambda call, forward: (call != "submit" or go.wait()) and forward()
        first = self.background(shop.order, {})
        eventually(lambda: "submit" in shop.calls or first.done(), "the commit")
        self.assertIn(shop.order({}).status, (409, 503))
        eventually(lambda: self.dtm.status(shop.gids[0]) == "failed", "dtm's timeout")
        go.set()
        self.assertNotEqual(first.result().status, 201)
        self.assertNotEqual(json.loads(shop.final({}).body)["gid"], shop.gids[0])

    def test_without_dtm_the_handler_does_not_run(self):
        shop = self.shop()
        order = {"tcc": [shop.step("stock")]}
        for reply in (None, Reply(200, b"<html>", False), Reply(401, b"", False)):
            shop.intercept = lambda *_, reply=reply: reply
            self.assertEqual(shop.order(order).status, 503)
        self.assertEqual(shop.effects(), {})
        shop.intercept = lambda _, forward: forward()
        self.assertEqual(shop.final(order).status, 201)

    def test_a_transaction_that_dtm_lost_is_never_submitted_or_guessed(self):
        shop, empty = self.shop(), Dtm()
        self.addCleanup(empty.close)

        def lose_data(_):
            shop.dtm = empty
            return 200
        order = {"tcc": [self.scripted(lose_data)[1]]}
        for _ in range(2):
            self.assertEqual(shop.order(order).status, 409)
        self.assertEqual((shop.record_status(), empty.status(shop.gids[0]), len(shop.gids)), ("UNKNOWN", None, 1))

    def test_recovery_settles_without_a_duplicate(self):
        for submitted, status, phase in ((False, "FAIL", "stock cancel"), (True, "SUCCESS", "stock confirm")):
            with self.subTest(status), Shop(self.dtm, lease=2000) as shop:
                def die(call, forward, submitted=submitted, shop=shop):
                    reply = forward() if call != "submit" or submitted else None
                    return shop.kill() if call == "submit" else reply
                shop.intercept = die
                eventually(lambda: shop.order({"tcc": [shop.step("stock")]}).status == 0, "the kill")
                shop.start()
                eventually(lambda: send(shop.port, "/recover", b"") and shop.record_status() in ("FAIL", "SUCCESS"),
                           "recovery")
                self.assertEqual((shop.record_status(), shop.effects()[shop.gids[-1]]), (status, ["stock try", phase]))

    def test_a_saga_is_a_success_only_when_it_has_ended(self):
        shop, healthy = self.shop(), self.gate()
        order = {"saga": [shop.step("stock"), self.scripted(lambda op: 200 if healthy.is_set() else 425)[1]]}
        self.assertEqual(shop.order(order).status, 409)
        healthy.set()
        self.assertEqual(json.loads(shop.final(order).body)["gid"], shop.gids[0])
        self.assertEqual(shop.effects(), {"saga-" + shop.gids[0]: ["stock try"]})

    def test_a_refused_saga_is_compensated(self):
        for now, status, record in (("", 503, "FAIL"), (1, 422, "REJECTED")):
            with self.subTest(record), Shop(self.dtm) as shop:
                reply = shop.order({"saga": [shop.step("stock"), shop.step("wallet", refuse="no funds")], "now": now})
                self.assertEqual((reply.status, shop.record_status()), (status, record))
                self.assertEqual(b"no funds" in reply.body, bool(now))
                self.assertEqual(shop.effects(), {"saga-" + shop.gids[0]: CANCELLED})

    def test_a_saga_that_has_run_is_not_repeated_when_the_handler_throws(self):
        shop = self.shop()
        self.assertIn(b"done-not-stored", shop.final({"saga": [shop.step("stock")], "now": 1, "throw": 1}).body)
        self.assertEqual(shop.effects(), {"saga-" + shop.gids[0]: ["stock try"]})

    def test_a_result_with_dtms_words_is_still_a_success(self):
        shop = self.shop()
        order = {"saga": [shop.step("stock", result='{"last":"FAILURE"}'), shop.step("wallet", result="ONGOING")]}
        self.assertEqual(shop.order(order).status, 201)

    def test_tls_and_credentials(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-subj", "/CN=dtm", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key",
                        "-out", "cert"], cwd=folder, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "cert", folder / "key")
        self.assertEqual(self.shop(tls=tls).order({}).status, 503)
        shop = self.shop(tls=tls, **{"ca-file": str(folder / "cert"), "authorization": "Bearer for-dtm",
                                     "branch-authorization": "Bearer for-branches"})
        branch, step = self.scripted(lambda _: 200)
        self.assertEqual(shop.order({"tcc": [step]}).status, 201)
        self.assertEqual([one.get("Authorization") for one in branch.requests], ["Bearer for-branches"] * 2)
        self.assertEqual({one.get("Authorization") for one in shop.proxy.requests}, {"Bearer for-dtm"})

    def test_branch_protocols(self):
        shop = self.shop()
        self.assertEqual([send(shop.port, f"/stock?gid=g&branch_id=01&op={op}").status
                          for op in ("try", "cancel", "cancel", "try", "confirm", "undo")],
                         [200, 200, 200, 409, 409, 400])
        xid = {"TX_XID": "h:8091:1"}
        self.assertEqual([send(shop.port, f"/seats?branch_id={number}&op={op}", {"seat": "7A"}, xid).body
                          for number, op in enumerate(("prepare", "prepare", "commit", "commit", "rollback"))],
                         [b"true"] * 4 + [b"false"])
        self.assertEqual(shop.effects(), {"g": CANCELLED, "h:8091:1": ["seats try", "seats confirm"]})

    def test_the_gateway_does_not_fail_a_saga_whose_step_is_still_running(self):
        shop, go, port = self.shop(**{"timeout-millis": 1000}), self.gate(), free_port()
        statuses = [404, 200]
        branch, step = self.scripted(lambda _: go.wait() and statuses.pop(0))
        (shop.folder / "gateway.yaml").write_text(json.dumps({"nebis": {"idempotent": {
            "datasources": {"primary": {"driver": "memory"}},
            "gateway": {"listen": f"127.0.0.1:{port}", "admin": "127.0.0.1:0", "upstream": branch.url,
                        "routes": {"branch": {"paths": "/branch", "caller": "public", "wire-profile": "dtm"}}}}}}))
        gateway = self.enterContext(subprocess.Popen([NEBIS, "gateway", "--config", "gateway.yaml"], cwd=shop.folder,
                                                     stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(gateway.kill)
        eventually(lambda: send(port, "/branch", {}).status == 400, "the gateway")
        order = {"saga": [{**step, "url": f"http://127.0.0.1:{port}/branch"}]}
        eventually(lambda: shop.order(order) and branch.runs, "the step")
        self.assertEqual(send(port, branch.last.line.split()[1], {}).status, 425)
        self.assertEqual(shop.order(order).status, 409)
        go.set()
        self.assertEqual(shop.final(order).status, 201)
        self.assertEqual((statuses, branch.runs), ([], 2))
        self.assertEqual(send(port, branch.last.line.split()[1], {}), (200, b"{}", True))

    def test_config_check_names_the_mistake(self):
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "nebis.yaml"
        for settings, message in (("driver: dtm, url: 'dtm:36789/api/dtmsvr/'", "configuration ok"),
                                  ("driver: dtm", "url is not set"), ("url: dtm", "driver is not set"),
                                  ("driver: dtm, url: 'grpc://dtm:36790'", "is not an HTTP address"),
                                  ("driver: dtm, url: 'http://a:secret@dtm'", "contains credentials"),
                                  ("driver: dtm, address: 'dtm:36789'", "is not a setting of dtm"),
                                  ("driver: dtm, url: dtm, ca-file: /missing", "cannot read /missing")):
            with self.subTest(settings):
                file.write_text("nebis: {idempotent: {coordinators: {main: {" + settings + "}}}}")
                result = subprocess.run([NEBIS, "config", "check", "--config", file], capture_output=True, text=True,
                                        check=False)
                self.assertIn(message, result.stdout + result.stderr)
                self.assertNotIn("secret", result.stderr)


if __name__ == "__main__":
    main()
