#!/usr/bin/env python3
"""What works against the service directly works through the gateway."""
import os
import socket
import threading

from support import ORDER, GatewayTest, eventually, main, order, route
from wire import Closed, Connection, chunk, head, request

CHUNKED = {"Transfer-Encoding": "chunked"}
WEBSOCKET = {"Connection": "keep-alive, Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Key": "a2V5"}
KINDS = {"unprotected": {}, "protected": {"Idempotency-Key": "k1"}}


class Messages(GatewayTest):
    def setUp(self):
        super().setUp()
        self.start()

    def test_targets_and_methods_arrive_as_they_were_sent(self):
        for method, target in [("GET", "/a//b/../c/"), ("GET", "/a%2fb%2Fc;x=1?q=%zz&&=+"), ("GET", "/100%"),
                               ("GET", "/caf\xc3\xa9?a[]={|}"), ("GET", "/%00"), ("OPTIONS", "*"), ("PROPFIND", "/"),
                               ("M-SEARCH", "/"), ("QUERY", "/?"), ("GET", "/" + "a" * 20_000)]:
            with self.subTest(method=method, target=target[:40]):
                self.assert_fresh(self.gateway.exchange(request(method, target)))
                self.assertEqual(self.service.last.line, f"{method} {target} HTTP/1.1")

    def test_connect_is_refused(self):
        response = self.gateway.exchange(request("CONNECT", f"127.0.0.1:{self.service.port}"))
        self.assert_problem(response, 501, "not-implemented")
        self.assert_runs(0)

    def test_headers_keep_their_order_case_and_repeats(self):
        fields = [("x-b", "1"), ("X-A", ""), ("X-B", "caf\xe9"), ("X_Own.Name", "a\tb"), ("Set-Cookie", "a=1"),
                  ("Set-Cookie", "b=2"), ("Cookie", "c" * 30_000)]
        self.answer(299, b"", fields)
        for kind, key in KINDS.items():
            with self.subTest(kind):
                response = self.post(None, headers=fields + list(key.items()))
                self.assertEqual(response.status, 299)
                for message in (self.service.last, response):
                    self.assertEqual([field for field in message.headers if field in fields], fields)

    def test_responses_without_a_body(self):
        connection = self.connect()
        for method, status, framing in [("HEAD", 200, {"Content-Length": "500"}), ("HEAD", 200, CHUNKED),
                                        ("HEAD", 200, {}), ("GET", 304, {"Content-Length": "500"}), ("GET", 204, {})]:
            data = head(f"HTTP/1.1 {status} Status", framing)
            self.service.handler = lambda connection, _, data=data: connection.send(data)
            response = connection.send(request(method, "/")).response(method)
            self.assertEqual((response.status, response.get("Content-Length")), (status, framing.get("Content-Length")))
        self.answer(200, b"last")
        self.assertEqual(connection.send(request("GET", "/")).response().body, b"last")

    def test_own_response_to_head_has_no_body(self):
        self.service.handler = lambda connection, _: connection.reset()
        connection = self.connect().send(request("HEAD", "/", {"Connection": "close"}))
        self.assertEqual((connection.head().status, connection.rest()), (502, b""))

    def test_http_1_0_client(self):
        self.service.handler = lambda connection, _: connection.send(b"HTTP/1.1 103 Hints\r\n\r\n").start_stream(
            "text/plain").send(chunk(b"tea") + chunk(b""))
        protected = b"POST / HTTP/1.0\r\nIdempotency-Key: k1\r\nContent-Length: 1\r\n\r\nx"
        for data in (b"GET / HTTP/1.0\r\n\r\n", protected, protected):
            connection = self.connect().send(data)
            response = connection.response()
            self.assertEqual((response.status, response.body, response.get("Transfer-Encoding")), (200, b"tea", None))
            self.assertEqual(connection.rest(), b"")
            self.assertTrue(self.service.last.get("Host"))
        self.assert_runs(2)

    def test_http_1_0_keep_alive(self):
        connection = self.connect()
        for _ in range(2):
            response = connection.send(b"GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n").response()
            self.assertEqual(response.get("Connection"), "keep-alive")

    def test_http_1_0_service(self):
        self.service.handler = lambda connection, _: connection.send(b"HTTP/1.0 200\r\n\r\ntea").close()
        self.assertEqual(self.get().body, b"tea")

    def test_trailers(self):
        announce = {"Trailer": "X-Sum"}
        ending = chunk(b"tea") + b"0\r\nX-Sum: 7\r\n\r\n"
        self.service.handler = lambda connection, _: connection.start_stream("text/plain", announce).send(ending)
        for kind, key in KINDS.items():
            with self.subTest(kind):
                response = self.gateway.exchange(request("POST", "/", CHUNKED | announce | key) + ending)
                self.assertEqual((self.service.last.body, response.body), (b"tea", b"tea"))
                self.assertEqual(response.trailers, [("X-Sum", "7")])
        # The trailers of a protected request are not hashed, so they are not forwarded.
        self.assertEqual([message.trailers for message in self.service.requests], [[("X-Sum", "7")], []])

    def test_chunked_request_equals_one_with_a_length(self):
        body = chunk(ORDER[:3]) + chunk(ORDER[3:]) + chunk(b"")
        first = self.gateway.exchange(order(body=None, headers=CHUNKED) + body)
        self.assert_replay(self.post(), first)

    def test_request_that_arrives_byte_by_byte(self):
        connection = self.connect()
        for key in ("k1", None):
            for byte in order(key, None, CHUNKED) + b"e;a=b\r\n" + ORDER + b"\r\n0\r\nX-Sum: 7\r\n\r\n":
                connection.send(bytes([byte]))
            self.assert_fresh(connection.response())
            self.assertEqual(self.service.last.body, ORDER)

    def test_pipelining(self):
        connection = self.connect().send(b"".join(order(i) + order(i) + request("GET", "/") for i in range(30)))
        for number in range(1, 61, 2):
            self.assertEqual([connection.response().json()["run"] for _ in range(3)], [number, number, number + 1])

    def test_many_pipelined_replays(self):
        first = self.post()
        connection = self.connect()
        sender = threading.Thread(target=connection.send, args=(order() * 3000,))
        sender.start()
        for _ in range(3000):
            self.assert_replay(connection.response(), first)
        sender.join()

    def test_client_that_closes_its_sending_side_gets_the_response(self):
        for key in (None, "k1"):
            with self.subTest(key):
                connection = self.connect().send(order(key))
                connection.socket.shutdown(socket.SHUT_WR)
                self.assert_fresh(connection.response())

    def test_informational_responses(self):
        self.service.handler = lambda connection, _: connection.send(
            b"HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n").reply(201, b"tea")
        connection = self.connect().send(order(None))
        self.assertEqual((connection.response().get("Link"), connection.response().body), ("</a.css>", b"tea"))
        self.assertEqual(self.post().body, b"tea")  # a protected request gets only the final response

    def test_expect(self):
        def handler(connection, message):
            if message.get("Expect"):
                connection.send(b"HTTP/1.1 100 Continue\r\n\r\n")
            connection.reply(201, connection.body(message).body)
        self.service.reads_body, self.service.handler = False, handler
        connection = self.connect()
        for key in (None, "k1", "k1"):
            connection.send(order(key, None, {"Expect": "100-continue", "Content-Length": len(ORDER)}))
            self.assertEqual(connection.response().status, 100)
            self.assertEqual(connection.send(ORDER).response().body, ORDER)
        self.assert_runs(2)

    def test_service_refuses_an_expected_body(self):
        self.service.reads_body = False
        self.answer(403, b"no")
        connection = self.connect().send(request("PUT", "/", {"Expect": "100-continue", "Content-Length": 9}))
        self.assertEqual((connection.response().status, connection.rest()), (403, b""))

    def test_response_before_the_end_of_the_request(self):
        self.service.reads_body = False
        self.service.handler = lambda connection, _: connection.reply(413, b"too much", {"Connection": "close"}).rest()
        for key in (None, "k1"):
            with self.subTest(key):
                response = self.post(key, b"x" * (8 << 20), {"Content-Type": "text/plain"})
                self.assertEqual((response.status, response.body), (413, b"too much"))


class Streams(GatewayTest):
    def test_both_directions_at_once(self):
        def echo(connection, _):
            connection.start_stream("text/plain")
            for data in iter(connection.chunk, b""):
                connection.send(chunk(data))
            connection.fields()
            connection.send(chunk(b""))
        self.service.reads_body, self.service.handler = False, echo
        self.start()
        connection = self.connect().send(request("POST", "/", CHUNKED))
        message = connection.head()
        for word in (b"one", b"two"):
            self.assertEqual(connection.send(chunk(word)).chunks(3), word)
        self.assertEqual(connection.send(chunk(b"")).body(message).body, b"")

    def test_event_stream_outlives_the_timeout_and_ends_with_its_client(self):
        gate, ended = self.gate(), self.gate()
        self.start(upstreams={"default": {"urls": self.service.url, "timeout_millis": "1500ms"}})
        self.service.handler = lambda connection, _: (
            connection.start_stream(), gate.wait(), connection.send(chunk(b"data: 1\n\n")).rest(), ended.set())
        connection = self.connect().send(request("GET", "/events"))
        self.assertEqual(connection.head().status, 200)
        self.hold()
        self.assert_problem(self.get(), 504, "upstream-timeout")
        gate.set()
        self.assertEqual(connection.chunks(9), b"data: 1\n\n")
        connection.close()
        eventually(ended.is_set, "the gateway to close the stream")

    def test_slow_reader_gets_the_end_of_a_response_after_the_service_has_closed(self):
        self.start(top={"max_response_bytes": "16MiB"})
        for size in range(1 << 20, 6 << 20, 333_333):
            body = os.urandom(size)
            data = b"HTTP/1.1 200 OK\r\n\r\n" + body
            self.service.handler = lambda connection, _, data=data: connection.send(data).close()
            for key in (None, size):
                with socket.socket() as sock:
                    sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
                    sock.connect(("127.0.0.1", self.gateway.port))
                    with Connection(sock) as connection:
                        self.assertTrue(connection.send(order(key)).response().body == body)

    def test_broken_response_stays_broken(self):
        self.start()
        self.service.handler = lambda connection, _: connection.start_stream().send(chunk(b"half")).close()
        self.assertRaises(Closed, self.get)

    def test_broken_request_stays_broken(self):
        self.start()
        self.service.reads_body = False
        received = []
        self.service.handler = lambda connection, _: received.append(connection.rest())
        connection = self.connect().send(request("PUT", "/", CHUNKED) + chunk(b"half"))
        eventually(lambda: self.service.runs, "the request")
        connection.close()
        self.assertFalse(eventually(lambda: received, "the gateway to close")[0].endswith(chunk(b"")))


class Upgrades(GatewayTest):
    def setUp(self):
        super().setUp()
        self.service.handler = self.switch

    def switch(self, connection, message):
        """Accepts any upgrade, greets, and echoes until the client has finished."""
        if not message.get("Upgrade"):
            connection.reply(201)
            return
        fields = {"Connection": "Upgrade", "Upgrade": message.get("Upgrade")}
        connection.send(head("HTTP/1.1 101 Switching Protocols", fields) + b"hello")
        while data := connection.file.read1(65536):
            connection.send(data)
        connection.send(b"bye").close()

    def open_tunnel(self, headers=WEBSOCKET):
        connection = self.connect().send(request("GET", "/chat", headers))
        response = connection.head()
        self.assertEqual((response.status, response.get("Upgrade"), response.get("Connection").lower()),
                         (101, headers["Upgrade"], "upgrade"))
        self.assertEqual(connection.read(5), b"hello")
        return connection

    def test_websocket(self):
        self.start()
        connection, data = self.open_tunnel(), os.urandom(8 << 20)
        sender = threading.Thread(target=connection.send, args=(data,))
        sender.start()
        self.assertTrue(connection.read(len(data)) == data)
        sender.join()
        connection.socket.shutdown(socket.SHUT_WR)
        self.assertEqual(connection.rest(), b"bye")

    def test_listed_protocol(self):
        self.start(upgrades=["websocket", "tcp"])
        self.assertEqual(self.open_tunnel({"Connection": "Upgrade", "Upgrade": "tcp"}).send(b"ping").read(4), b"ping")

    def test_silent_tunnel_is_closed(self):
        self.start(stream_timeout_millis=500)
        self.assertEqual(self.open_tunnel().rest(), b"")

    def test_h2c_is_removed(self):
        self.start()
        for protocols in ("h2c", "websocket, h2c"):
            self.get("/", {"Connection": "Upgrade, HTTP2-Settings", "Upgrade": protocols, "HTTP2-Settings": "AA"})
            self.assertIn(self.service.last.get("Upgrade"), (None, "websocket"))
            self.assertIsNone(self.service.last.get("HTTP2-Settings"))

    def test_protected_request_does_not_upgrade(self):
        self.start()
        self.assert_fresh(self.post(headers=WEBSOCKET))

    def test_declined_upgrade_opens_no_tunnel(self):
        self.start(routes={"orders": route()})
        self.answer(200)
        connection = self.connect().send(request("GET", "/chat", WEBSOCKET) + order(None))
        self.assertEqual(connection.response().status, 200)
        self.assert_problem(connection.response(), 400, "key-missing")
        self.assert_runs(1)

    def test_switch_that_was_not_requested(self):
        self.start()
        self.service.handler = lambda connection, _: connection.send(
            head("HTTP/1.1 101 Switching Protocols", {"Connection": "Upgrade", "Upgrade": "h2c"}))
        for headers in ({}, WEBSOCKET):
            self.assertEqual(self.get("/", headers).status, 502)


if __name__ == "__main__":
    main()
