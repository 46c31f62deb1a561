#!/usr/bin/env python3
"""No failure of the service, the client or the gateway sends a request to the service a second time."""
import collections
import contextlib
import socket
import sqlite3
import time

from support import GatewayTest, eventually, main, order, route
from wire import Closed, Service, request


class Failures(GatewayTest):
    def failures(self, kind):
        return self.gateway.metric(f'nebis_gateway_upstream_failures_total{{kind="{kind}"}}')

    def assert_unknown(self, key="k1"):
        before = self.service.runs
        self.service.handler = Service.create
        self.assert_problem(self.settled(key), 409, "outcome-unknown")
        self.assert_runs(before)

    def test_refused_connection_releases_the_key(self):
        self.service = self.serve(listening=False)
        self.start(store="sqlite")
        refused = self.post()
        self.assert_problem(refused, 502, "upstream-unreachable")
        self.assertTrue(refused.get("Retry-After"))
        self.assert_problem(self.get(), 502, "upstream-unreachable")
        self.assertEqual(self.failures("unreachable"), 2)
        self.service.listen()
        self.assert_fresh(self.settled())

    def test_reset_after_reading(self):
        self.start(store="sqlite")
        self.service.handler = lambda connection, _: connection.reset()
        self.assert_problem(self.post(), 502, "upstream-failed")
        self.assert_unknown()
        self.assertEqual((self.service.runs, self.failures("broken")), (1, 1))

    def test_close_of_a_reused_connection_is_not_retried(self):
        self.start(upstreams={"default": {"urls": self.service.url, "idle_millis": "1m"}})
        for number, data in enumerate([order(), request("POST", "/", {"Idempotency-Key": "k2"}),
                                       request("DELETE", "/")]):
            self.service.handler = Service.create
            connection = self.connect()
            self.assert_fresh(connection.send(request("GET", "/")).response())
            self.service.handler = lambda connection, _: connection.close()
            self.assert_problem(connection.send(data).response(), 502, "upstream-failed")
            self.assert_runs(2 * number + 2)
        self.assertEqual(self.failures("broken_reused"), 3)

    def test_incomplete_or_malformed_response(self):
        self.start()
        ok = b"HTTP/1.1 200 OK\r\n"
        for key, data in enumerate([
            b"HTTP/1.1 2", ok + b"Content-Length: 9\r\n\r\nhalf", ok + b"Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n",
            b"SSH-2.0-x\r\n\r\n", b"HTTP/1.1 100 Continue\r\n\r\n", ok + b"Transfer-Encoding: chunked\r\n\r\nzz\r\n",
            b"HTTP/1.1 101 Switching\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n",
        ]):
            with self.subTest(data):
                self.service.handler = lambda connection, _, data=data: connection.send(data).close()
                connection = self.connect().send(order(key))
                try:
                    response = connection.response()
                    self.assertEqual((connection.response() if response.status == 100 else response).status, 502)
                except Closed:
                    self.assertTrue(data.startswith(ok))  # the head was already forwarded
                self.assert_unknown(key)

    def test_reset_does_not_complete_a_response_without_a_length(self):
        self.start()
        gate = self.gate()
        self.service.handler = lambda connection, _: (
            connection.send(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\nhalf"), gate.wait(),
            connection.reset())
        connection = self.begin()
        message = connection.head()
        gate.set()
        self.assertRaises(Closed, connection.body, message)
        self.assert_unknown()

    def test_timeout(self):
        self.start(routes={"orders": route(timeout_millis=300)},
                   upstreams={"default": {"urls": self.service.url, "late_response_millis": 0}})
        gate = self.hold()
        self.assert_problem(self.begin().response(), 504, "upstream-timeout")
        gate.set()
        self.assert_unknown()
        self.assertEqual(self.failures("timeout"), 1)
        self.assertEqual(self.get().json(), {"run": 2})  # not the late response

    def test_client_that_hangs_up_cancels_nothing(self):
        self.start(store="sqlite")
        for key, leave in enumerate(["close", "reset"], 1):
            gate = self.hold()
            getattr(self.begin(key), leave)()
            self.assert_problem(self.post(key), 409, "in-progress")
            gate.set()
            again = self.settled(key)
            self.assertEqual((again.get("Idempotency-Replayed"), again.json()), ("true", {"run": key}))
        self.assert_runs(2)

    def test_incomplete_request_claims_nothing(self):
        self.start()
        connection = self.connect().send(order()[:-3])
        connection.socket.shutdown(socket.SHUT_WR)
        connection.rest()
        self.assert_fresh(self.post())
        self.assert_runs(1)

    def test_killed_gateway_leaves_the_outcome_unknown(self):
        settings = {"store": "sqlite", "top": {"lock_expire_millis": "2s"}}
        self.start(**settings)
        self.hold()
        self.begin()
        self.gateway.kill()
        self.start(**settings)
        self.assert_unknown()

    def test_service_slower_than_the_lease(self):
        self.start(top={"lock_expire_millis": "2s"}, client_timeout_millis="2s", idle_timeout_millis="2s",
                   header_timeout_millis="2s")
        gate = self.hold()
        connection = self.begin()
        until = time.monotonic() + 4.5
        while time.monotonic() < until:
            self.assert_problem(self.post(), 409, "in-progress")
            time.sleep(0.25)
        gate.set()
        first = self.assert_fresh(connection.response())
        self.assert_replay(self.post(), first)


class Pool(GatewayTest):
    def start_pool(self, **upstream):
        self.start(upstreams={"default": {"urls": self.service.url, **upstream}})
        self.client = self.connect()

    def reuses(self, pause=0):
        """Returns whether two protected requests, `pause` seconds apart, share a connection to the service."""
        self.assert_fresh(self.client.send(order(self.service.runs)).response())
        time.sleep(pause)
        self.assert_fresh(self.client.send(order(self.service.runs)).response())
        return self.service.requests[-2].connection is self.service.last.connection

    def test_reuses_connections(self):
        self.start_pool(idle_millis="1m")
        self.assertTrue(self.reuses())

    def test_idle_limit(self):
        self.start_pool(idle_millis=100)
        self.assertFalse(self.reuses(pause=0.2))

    def test_default_idle_limit_is_below_common_keep_alive_timeouts(self):
        self.start_pool()
        self.assertFalse(self.reuses(pause=1.1))

    def test_keep_alive_timeout_of_the_service(self):
        self.start_pool(idle_millis="1m")
        self.answer(201, b"", {"Keep-Alive": "timeout=1"})
        self.assertFalse(self.reuses(pause=1))

    def test_connection_close_of_the_service(self):
        self.start_pool(idle_millis="1m")
        self.answer(201, b"", {"Connection": "close"})
        self.assertFalse(self.reuses())

    def test_new_connection_for_each_protected_request(self):
        self.start_pool(idle_millis="1m", reuse_for_protected=False)
        self.assertFalse(self.reuses())

    def test_closed_connection_is_not_used(self):
        self.start_pool(idle_millis="1m")
        closed = 0
        for key in range(200):
            self.assert_fresh(self.client.send(order(key)).response())
            with contextlib.suppress(OSError):  # the gateway has not kept this one
                self.service.last.connection.socket.shutdown(socket.SHUT_RDWR)
                closed += 1
            if closed == 20:
                break
        self.assertEqual(closed, 20)

    def test_bytes_after_a_response_reach_no_other_request(self):
        self.start_pool(idle_millis="1m")
        self.service.handler = lambda connection, _: connection.send(
            b"HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\nHTTP/1.1 418 Extra\r\nContent-Length: 0\r\n\r\n")
        self.assertFalse(self.reuses())

    def test_race_with_a_service_that_closes_idle_connections(self):
        self.service.idle_seconds = 0.02
        self.start_pool()
        for key in range(60):
            response = self.client.send(order(key)).response()
            if response.status != 201:
                self.assert_problem(response, 502, "upstream-failed")
                self.assert_problem(self.post(key), 409, "outcome-unknown")
            time.sleep(0.018 + key % 20 * 0.0002)
        runs = collections.Counter(message.get("Idempotency-Key") for message in self.service.requests)
        self.assertEqual(set(runs.values()), {1})

    def test_addresses_take_turns_and_a_refusing_one_is_skipped(self):
        second = self.serve()
        self.start_pool(urls=[self.service.url, self.serve(listening=False).url, second.url])
        for key in range(12):
            self.assert_fresh(self.client.send(order(key)).response())
        self.assertEqual(self.service.runs + second.runs, 12)
        self.assertGreater(min(self.service.runs, second.runs), 2)

    def test_sent_request_goes_to_no_other_address(self):
        self.service.handler = lambda connection, _: connection.reset()
        second = self.serve(self.service.handler)
        self.start_pool(urls=[self.service.url, second.url])
        self.assert_problem(self.post(), 502, "upstream-failed")
        self.assertEqual(self.service.runs + second.runs, 1)

    def test_host_name(self):
        self.start_pool(urls=f"http://localhost:{self.service.port}")
        self.assert_fresh(self.post())


class Resolver(GatewayTest):
    def setUp(self):
        super().setUp()
        self.verdict = (404,)
        self.resolver = self.serve(lambda connection, _: connection.reply(*self.verdict))
        self.start(routes={"orders": route(caller="trusted-header", resolver_url=self.resolver.url + "/ask")},
                   trusted_proxies="127.0.0.1", top={"lock_expire_millis": "3s"})
        self.lose("k1")

    def lose(self, key):
        self.service.handler = lambda connection, _: connection.reset()
        self.assert_problem(self.attempt(key), 502, "upstream-failed")
        self.service.handler = Service.create

    def attempt(self, key="k1"):
        return self.post(key, headers={"X-Forwarded-User": "ada"})

    def test_happened(self):
        self.verdict = (200, {"outcome": "happened", "status": 201, "body": {"id": 7},
                              "headers": {"Location": "/orders/7", "Set-Cookie": "a=1"}})
        for _ in range(2):
            response = self.attempt()
            self.assertEqual((response.status, response.json(), response.get("Location"), response.get("Set-Cookie")),
                             (201, {"id": 7}, "/orders/7", None))
        self.assert_runs(1)
        self.assertEqual([(message.method, message.target) for message in self.resolver.requests], [("POST", "/ask")])
        self.assertEqual(self.resolver.last.json(), {
            "operation": "orders", "key": "k1", "caller": "ada", "tenant": "", "method": "POST", "path": "/orders",
            "fencing_token": int(self.service.last.get("Idempotency-Fencing-Token"))})

    def test_did_not_happen(self):
        self.verdict = (200, {"outcome": "did-not-happen"})
        first = self.assert_fresh(self.attempt())
        self.assert_replay(self.attempt(), first)
        old, new = (int(message.get("Idempotency-Fencing-Token")) for message in self.service.requests)
        self.assertGreater(new, old)

    def test_any_other_answer_leaves_it_unknown(self):
        verdicts = [(404,), (500, {"outcome": "did-not-happen"}), (200, b"no"), (200, {"outcome": "maybe"})]
        for key, verdict in enumerate(verdicts):
            self.verdict = verdict
            self.lose(key)
            self.assert_problem(self.attempt(key), 409, "outcome-unknown")
        self.assertEqual((self.service.runs, self.resolver.runs), (5, 4))
        self.verdict = (200, {"outcome": "did-not-happen"})
        eventually(lambda: self.attempt(0).status == 201, "the resolver to be asked again after one lease")


class Store(GatewayTest):
    def lock(self):
        database = sqlite3.connect(self.folder / "records.db", isolation_level=None)
        self.addCleanup(database.close)
        database.execute("BEGIN IMMEDIATE")
        return database

    def test_busy_store_runs_nothing(self):
        self.start(store="sqlite", top={"budget_millis": "1s"})
        database = self.lock()
        self.assertEqual(self.post().status, 503)
        self.assert_runs(0)
        self.assert_fresh(self.get())
        database.close()
        eventually(lambda: self.post("k2").status == 201, "the store to recover")

    def test_response_is_delivered_although_it_cannot_be_recorded_yet(self):
        self.start(store="sqlite", top={"budget_millis": "2s"})
        gate = self.hold()
        connection = self.begin()
        database = self.lock()
        gate.set()
        first = self.assert_fresh(connection.response())
        self.assertEqual(first.get("Idempotency-Status"), "not-recorded")
        database.close()
        eventually(lambda: self.post().status == 201, "the record")
        self.assert_runs(1)


if __name__ == "__main__":
    main()
