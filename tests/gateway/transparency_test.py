#!/usr/bin/env python3
"""What the service, the client and the access log see of a request."""
from support import GatewayTest, eventually, main, order, route
from wire import PATIENCE, chunk, head, request



class Requests(GatewayTest):
    def test_observed_request_is_unchanged(self) -> None:
        self.start(routes={"orders": route(enforcement="observe", key_expression="#body.item")})
        fields = {"Accept-Encoding": "gzip, br", "X-Idempotency-Key": "x", "Transfer-Encoding": "chunked"}
        self.answer(799, b"odd", {"Set-Cookie": "a=b"})
        response = self.gateway.exchange(order("k1", None, fields) + chunk(b'{"item":1}') + b"0\r\nSum: 1\r\n\r\n")
        seen = self.service.last
        self.assertEqual({name: seen.get(name) for name in fields}, fields)
        self.assertEqual((seen.get("Idempotency-Key"), seen.body, seen.trailers), ("k1", b'{"item":1}', [("Sum", "1")]))
        self.assertEqual((response.status, response.body, response.get("Set-Cookie")), (799, b"odd", "a=b"))

    def test_protected_request_keeps_another_key_header(self) -> None:
        for headers, expected in (({"key": "Idempotency-Key"}, "x"), ({"key": "X-Once"}, None)):
            self.start(headers=headers)
            self.post(headers={"X-Idempotency-Key": "x"})
            self.assertEqual(self.service.last.get("X-Idempotency-Key"), expected)

    def test_one_request_id(self) -> None:
        self.start()
        for key, fields in enumerate(({}, {"X-Request-Id": "mine"}, {"X-Request-Id": "not valid"}), 1):
            seen = self.post(key, headers=fields).get("X-Request-Id")
            self.assertEqual([self.service.last.get("X-Request-Id"), self.gateway.access_log(key)[-1]["request_id"]],
                             [seen, seen])

    def test_access_log_names_client_instance_and_reason(self) -> None:
        self.start(trusted_proxies=["127.0.0.1", "10.0.0.0/8"], routes={"orders": route()})
        connection = self.connect()
        for key in ("k1", None):
            connection.send(order(key, headers={"X-Forwarded-For": "192.0.2.9, 192.0.2.1, 10.0.0.1"})).response()
        self.assertEqual([(line["client"], line.get("upstream"), line.get("reason"))
                          for line in self.gateway.access_log(2)],
                         [("192.0.2.1", f"127.0.0.1:{self.service.port}", None), ("192.0.2.1", None, "key-missing")])

    def test_via_and_max_forwards(self) -> None:
        self.start()
        for method, expected in (("OPTIONS", "1"), ("TRACE", "1"), ("GET", "2")):
            self.gateway.exchange(request(method, "/", {"Via": "1.1 edge", "Max-Forwards": 2}))
            self.assertEqual([self.service.last.get(name) for name in ("Via", "Max-Forwards")],
                             ["1.1 edge, 1.1 nebis", expected])
        for method, status in (("OPTIONS", 200), ("TRACE", 501)):
            self.assertEqual(self.gateway.exchange(request(method, "/", {"Max-Forwards": 0})).status, status)
        self.assert_runs(3)


class Streams(GatewayTest):
    def test_long_poll_ends_with_its_client(self) -> None:
        self.start()
        ended = self.gate()
        self.service.handler = lambda connection, _: (connection.rest(), ended.set())
        self.begin(None).close()
        eventually(ended.is_set, "the gateway to close the service's connection")

    def test_silent_streams_outlive_the_timeout(self) -> None:
        self.start(upstreams={"default": {"urls": self.service.url, "timeout_millis": "2s"}})
        gate = self.gate()
        self.service.handler = lambda connection, message: (
            connection.start_stream(message.get("Accept")), gate.wait(), connection.send(chunk(b"{}\n") + chunk(b"")))
        streams = [self.begin(key, headers={"Accept": accept})
                   for key, accept in (("k1", "application/x-ndjson"), (None, "application/json"))]
        heads = [stream.head() for stream in streams]
        self.hold()
        self.assert_problem(self.get(), 504, "upstream-timeout")
        gate.set()
        for stream, message in zip(streams, heads, strict=True):
            self.assertEqual(stream.body(message).body, b"{}\n")

    def test_stop_ends_subscriptions_but_not_streamed_results(self) -> None:
        self.start(drain_timeout_millis="10m")
        gate, upgrade = self.gate(), {"Connection": "Upgrade", "Upgrade": "websocket"}
        self.service.handler = lambda connection, message: (
            connection.send(head("HTTP/1.1 101 OK", upgrade)) if message.get("Upgrade") else connection.start_stream(),
            gate.wait(), connection.send(chunk(b"done") + chunk(b"")))
        subscriptions = [self.begin(None, None, fields, method="GET") for fields in ({}, upgrade)]
        result = self.begin(None)
        self.gateway.process.terminate()
        for subscription in subscriptions:
            subscription.rest()
        gate.set()
        self.assertEqual(result.response().body, b"done")
        self.assertEqual(self.gateway.process.wait(PATIENCE), 0)


if __name__ == "__main__":
    main()
