#!/usr/bin/env python3
"""Each limit refuses clearly, and the gateway keeps serving."""
import select
import signal

from support import GatewayTest, eventually, main, order, route
from wire import Closed, chunk, request

TEXT = {"Content-Type": "text/plain"}
CHUNKED = {"Transfer-Encoding": "chunked", **TEXT}


class Sizes(GatewayTest):
    def test_connections(self):
        self.start(max_connections=3)
        connections = [self.connect() for _ in range(3)]
        for connection in connections:
            self.assert_fresh(connection.send(request("GET", "/")).response())
        self.assert_problem(self.get(), 503, "overloaded")
        self.assertEqual(self.gateway.admin("/livez").status, 200)
        self.assertEqual(self.gateway.metric('nebis_gateway_refusals_total{limit="max-connections"}'), 1)
        connections[0].close()
        eventually(lambda: self.get().status == 201, "a free place")

    def test_headers(self):
        self.start(max_header_bytes=2048)
        self.assert_fresh(self.get("/", {"X-Big": "x" * 1900}))
        self.assert_problem(self.get("/", {"X-Big": "x" * 2048}), 431, "headers-too-large")
        self.assert_problem(self.get("/", [("X", "y")] * 1000), 431, "headers-too-large")
        self.assertIn(self.get("/" + "x" * 3000).status, (414, 431))
        self.assert_runs(1)

    def test_headers_beyond_one_read(self):
        self.start()
        self.assert_problem(self.get("/", [("X", "x" * 30_000)] * 3), 431, "headers-too-large")
        self.start(max_header_bytes="512KiB")
        # The gateway is paused, so that its first read finds a full buffer.
        self.gateway.process.send_signal(signal.SIGSTOP)
        data = request("GET", "/", [("X", "x" * 30_000)] * 10)
        connection = self.connect().send(data[:70_000])
        self.gateway.process.send_signal(signal.SIGCONT)
        self.assert_fresh(connection.send(data[70_000:]).response())

    def test_bodies(self):
        self.start(max_upload_bytes=2000, routes={"orders": route(max_request_bytes=1000)})
        for target, limit in (("/orders", 1000), ("/upload", 2000)):
            with self.subTest(target):
                for size in (limit + 1, 4 << 20):
                    self.assert_problem(self.post("k1", b"x" * size, TEXT, target), 413, "body-too-large")
                chunked = order("k1", None, CHUNKED, target) + chunk(b"x" * 500) * 5 + chunk(b"")
                self.assert_problem(self.gateway.exchange(chunked), 413, "body-too-large")
                expect = order("k1", None, {"Expect": "100-continue", "Content-Length": limit + 1}, target)
                self.assert_problem(self.gateway.exchange(expect), 413, "body-too-large")
                self.assert_fresh(self.post("k1", b"x" * limit, TEXT, target))
        self.assert_runs(2)

    def test_abandoned_bodies_release_their_memory(self):
        self.start(max_buffered_bytes="16MiB")
        body = b"x" * (2 << 20)  # only one fits
        for key in range(3):
            self.connect().send(order(key, body, TEXT)[:-1]).close()
        for key in range(3):
            self.assert_fresh(self.post(key, body, TEXT))

    def test_new_keys(self):
        self.start(routes={"orders": route(caller="api-key", quota={"new_keys": 2, "window_millis": "1h"})})
        ada = {"X-Api-Key": "ada"}
        self.assertEqual([self.post(key, headers=ada).status for key in (1, 2, 3, 1)], [201, 201, 429, 201])

    def test_each_credential_has_its_own_quota(self):
        self.start(routes={"orders": route(caller="credential-bound", quota={"new_keys": 1, "window_millis": "1h"})})
        sent = [("ada", 1), ("ada", 2), ("bob", 3), ("bob", 4)]
        statuses = [self.post(key, headers={"Authorization": f"Bearer {user}"}).status for user, key in sent]
        self.assertEqual(statuses, [201, 429, 201, 429])


class Times(GatewayTest):
    def drip(self, connection):
        """Sends a byte now and then until the gateway responds."""
        def responded():
            return select.select([connection.send(b"x").socket], [], [], 0.05)[0]
        eventually(responded, "the gateway to give up")
        return connection.response()

    def test_slow_headers(self):
        self.start(header_timeout_millis=300)
        self.assert_problem(self.drip(self.connect().send(b"GET / HTTP/1.1\r\nX: ")), 408, "request-timeout")

    def test_stalled_body(self):
        self.start(client_timeout_millis=300)
        for connection in [self.connect().send(order(key)[:-1]) for key in ("k1", None)]:
            self.assert_problem(connection.response(), 408, "request-timeout")
        self.assert_runs(0)

    def test_dripping_protected_body(self):
        self.start(client_timeout_millis=500)
        connection = self.connect().send(order("k1", None, {"Content-Length": 100_000}))
        self.assert_problem(self.drip(connection), 408, "request-timeout")

    def test_idle_connection(self):
        self.start(idle_timeout_millis=500)
        connection = self.connect().send(request("GET", "/"))
        self.assert_fresh(connection.response())
        self.assertEqual(connection.rest(), b"")

    def test_client_that_does_not_read(self):
        self.start(client_timeout_millis=300)
        self.answer(201, b"x" * (40 << 20))
        connections = [self.begin(key) for key in ("k1", None)]
        self.assert_problem(self.settled(), 409, "done-not-stored")
        eventually(lambda: self.gateway.metric("nebis_gateway_connections") == 0, "the clients to be dropped")
        for connection in connections:
            self.assertRaises(Closed, connection.response)

    def test_service_that_does_not_read(self):
        self.start(upstreams={"default": {"urls": self.service.url, "timeout_millis": 300}})
        self.service.reads_body = False
        self.hold()
        for key in ("k1", None):
            self.assert_problem(self.post(key, b"x" * (6 << 20), TEXT), 504, "upstream-timeout")


if __name__ == "__main__":
    main()
