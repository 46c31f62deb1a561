#!/usr/bin/env python3
"""The headers that the gateway adds and removes, and messages whose framing is in doubt."""
from support import GatewayTest, main, route
from wire import chunk, request

FORWARDED = {"X-Forwarded-For": "192.0.2.1", "X-Forwarded-Proto": "https", "X-Forwarded-Host": "outer.test",
             "Forwarded": "for=192.0.2.1", "X-Real-IP": "192.0.2.1"}
RESERVED = [spelling for name in ("Idempotency-Caller", "Idempotency-Tenant", "Idempotency-Fencing-Token")
            for spelling in (name, name.lower(), name.upper().replace("-", "_"), name.replace("-", "."))]


class Headers(GatewayTest):
    def forwarded(self):
        return [self.service.last.get(name) for name in FORWARDED]

    def test_forwarding_headers_of_a_stranger_are_replaced(self):
        self.start(trusted_proxies="127.0.0.2")
        for key in (None, "k1"):
            self.post(key, headers=FORWARDED | {"X_Forwarded_For": "192.0.2.1"})
            self.assertEqual(self.forwarded(), ["127.0.0.1", "http", "shop.test", None, None])
            self.assertNotIn("192.0.2.1", repr(self.service.last))

    def test_forwarding_headers_of_a_trusted_proxy_are_extended(self):
        self.start(trusted_proxies=["::1", "127.0.0.0/31"])
        self.get("/", FORWARDED)
        self.assertEqual(self.forwarded(),
                         ["192.0.2.1, 127.0.0.1", "https", "outer.test", "for=192.0.2.1", "192.0.2.1"])
        self.get()
        self.assertEqual(self.forwarded(), ["127.0.0.1", "http", "shop.test", None, None])

    def test_reserved_headers_are_removed_in_every_spelling(self):
        self.start()
        trailers = "".join(f"{name}: forged\r\n" for name in RESERVED).encode()
        for key in ({}, {"Idempotency-Key": "k1", "Idempotency_Key": "forged"}):
            fields = dict.fromkeys(RESERVED, "forged") | key | {"Transfer-Encoding": "chunked"}
            data = request("POST", "/", fields) + chunk(b"x") + b"0\r\n" + trailers + b"\r\n"
            self.assert_fresh(self.gateway.exchange(data))
            self.assertNotIn("forged", [value for _, value in self.service.last.headers + self.service.last.trailers])

    def test_key_and_fencing_token_under_other_names(self):
        self.start(headers={"key": "X-Once", "fencing_token": "X-Fence"})
        self.post(headers={"x_once": "forged", "X-Fence": "forged"})
        seen = self.service.last
        self.assertEqual((seen.get("X-Once"), seen.get("Idempotency-Key"), seen.get("x_once")), ("k1", None, None))
        self.assertGreater(int(seen.get("X-Fence")), 0)

    def test_connection_cannot_remove_what_the_gateway_adds(self):
        self.start(routes={"orders": route(caller="trusted-header")}, trusted_proxies="127.0.0.1")
        named = ["Idempotency-Caller", "Idempotency-Fencing-Token", "X-Forwarded-For"]
        self.post(headers={"Connection": ", ".join(named), "X-Forwarded-User": "ada"})
        self.assertTrue(all(self.service.last.get(name) for name in named), self.service.last)

    def test_connection_cannot_remove_the_framing(self):
        self.start()
        inner = request("GET", "/inner")
        response = self.post(None, inner, {"Connection": "Content-Length, Host"})
        self.assertIn(response.status, (201, 400))
        self.assertEqual([(message.body, message.get("Host")) for message in self.service.requests],
                         [(inner, "shop.test")] if response.status == 201 else [])

    def test_hop_by_hop_headers_stop_here(self):
        self.start()
        fields = {"Connection": "X-Hop", "X-Hop": "1", "Keep-Alive": "timeout=9", "Proxy-Connection": "keep-alive"}
        self.answer(200, b"", fields)
        for key in (None, "k1"):
            response = self.post(key, headers=fields)
            for message in (response, self.service.last):
                self.assertEqual([field for field in message.headers if field in fields.items()], [])

    def test_host_and_trace_context(self):
        trace = {"traceparent": f"00-{'a1' * 16}-{'b2' * 8}-01", "tracestate": "a=b"}
        self.start(upstreams={"default": {"urls": self.service.url},
                              "inner": {"urls": self.service.url, "host_header": "inner.test"}},
                   routes={"orders": route(upstream="inner")})
        for target, host in (("/", "shop.test"), ("/orders", "inner.test")):
            self.post(headers=trace, target=target)
            self.assertEqual([self.service.last.get(name) for name in ("Host", *trace)], [host, *trace.values()])


class Framing(GatewayTest):
    def assert_refused(self, data, statuses=(400,)):
        with self.subTest(data[:120]), self.gateway.connect() as connection:
            self.assertIn(connection.send(data + request("GET", "/next")).response().status, statuses)
            self.assertEqual(connection.rest(), b"")

    def test_doubtful_heads(self):
        self.start()
        for key in (b"", b"Idempotency-Key: k1\r\n"):
            for fields in [
                b"Content-Length: 5\r\nTransfer-Encoding: chunked", b"Transfer-Encoding: chunked\r\nContent-Length: 5",
                b"Content-Length: 5\r\nContent-Length: 6", b"Content-Length: 5, 6", b"Content-Length: +5",
                b"Content-Length: -1", b"Content-Length: 0x5", b"Content-Length:", b"Content-Length: " + b"9" * 30,
                b"Content-Length : 5", b"Transfer-Encoding : chunked", b"Transfer-Encoding: chunked, gzip",
                b"Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked", b"Transfer-Encoding: xchunked",
                b"Transfer-Encoding: \x0bchunked", b"Transfer-Encoding:", b"X: a\r\n folded", b"X: a\nY: b",
                b"X: a\rY: b", b"X: a\0b", b": empty", b"No colon", b"Host: second.test",
            ]:
                self.assert_refused(b"POST / HTTP/1.1\r\nHost: a\r\n" + key + fields + b"\r\n\r\n0\r\n\r\n")
        for line in [b"GET  / HTTP/1.1", b"GET /a b HTTP/1.1", b"GET /a\tb HTTP/1.1", b"GET a HTTP/1.1", b"GET /",
                     b"GET / HTTP/1.1 ", b"G(T / HTTP/1.1", b"GET /\x7f HTTP/1.1", b"\x16\x03\x01\x02\x00\x01"]:
            self.assert_refused(line + b"\r\nHost: a\r\n\r\n")
        for data in [b"GET / HTTP/1.1\r\n\r\n", b"GET / HTTP/1.1\r\nHost: a/b c\r\n\r\n",
                     b"GET / HTTP/1.1\nHost: a\n\n", b"POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"]:
            self.assert_refused(data)
        self.assert_refused(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", (400, 505))
        self.assert_refused(request("POST", "/", {"Transfer-Encoding": "gzip, chunked"}) + chunk(b""), (400, 501))
        self.assert_runs(0)

    def test_doubtful_chunks(self):
        self.start()
        for key in ({}, {"Idempotency-Key": "k1"}):
            start = request("POST", "/", {"Transfer-Encoding": "chunked", **key})
            for body in [b"z\r\n", b"-1\r\n", b"0x1\r\na\r\n", b" 1\r\na\r\n", b"1\na\r\n", b"1\r\na\n", b"1\r\nab\r\n",
                         b'1;a="\n"\r\na\r\n', b"1" + b"0" * 16 + b"1\r\na\r\n", b"0\r\nX: a\r\n folded\r\n\r\n",
                         b"1;" + b"x" * 100_000 + b"\r\na\r\n"]:
                self.assert_refused(start + body + chunk(b""))
            self.assert_refused(start + b"0\r\n" + b"X: y\r\n" * 30_000 + b"\r\n", (400, 431))
        self.assert_runs(0)

    def test_doubtful_responses(self):
        self.start()
        for fields in [b"Content-Length: 5\r\nTransfer-Encoding: chunked", b"Content-Length: 5\r\nContent-Length: 6",
                       b"Content-Length: five", b"X: a\r\n folded", b"X: a\rY: b", b"X: " + b"x" * 2_000_000]:
            with self.subTest(fields[:60]):
                data = b"HTTP/1.1 200 OK\r\n" + fields + b"\r\n\r\n0\r\n\r\n"
                self.service.handler = lambda connection, _, data=data: connection.send(data)
                self.assert_problem(self.get(), 502, "upstream-failed")

    def test_body_of_a_refused_request_is_not_a_request(self):
        self.start(routes={"orders": route(caller="api-key")})
        connection = self.connect()
        connection.send(request("POST", "/orders", {}, request("GET", "/inner")))
        connection.send(request("GET", "/outer", {"Connection": "close"})).rest()
        self.assertIn([message.target for message in self.service.requests], ([], ["/outer"]))


if __name__ == "__main__":
    main()
