#!/usr/bin/env python3
"""What a replay contains, and responses that arrive as streams."""
import gzip
import os

from support import GatewayTest, main, order, route
from wire import Closed, chunk

EVENT = b"data: first\n\n"


class Fidelity(GatewayTest):
    def test_headers(self):
        self.start(store="sqlite", top={"http": {"replay_headers": ["X-Signature"]}})
        kept = [("Content-Type", "text/plain; charset=latin1"), ("Location", "/orders/1"), ("ETag", '"v1"'),
                ("Link", "</a>; rel=a"), ("Link", "</b>; rel=b"), ("Vary", "Accept"), ("X-Signature", "s"),
                ("X-Other", "o")]
        once = [("Set-Cookie", "session=secret-1"), ("Set-Cookie", "csrf=secret-2"),
                ("WWW-Authenticate", "Basic secret-3"), ("Authorization", "secret-4"), ("RateLimit", "r=1")]
        self.answer(201, bytes(range(256)), kept + once)
        connection = self.connect()
        first, again, third = (connection.send(order()).response() for _ in range(3))
        self.assertEqual([field for field in first.headers if field in kept + once], kept + once)
        self.assertEqual([field for field in again.headers if field in kept + once], kept)
        self.assertEqual(first.body, bytes(range(256)))
        self.assert_replay(again, first)
        self.assert_replay(third, first)
        for file in self.folder.glob("records.db*"):
            self.assertNotIn(b"secret-", file.read_bytes())

    def test_service_cannot_mark_a_response_as_replayed(self):
        self.start()
        self.answer(201, b"", {"Idempotency-Replayed": "true"})
        self.assert_fresh(self.post())

    def test_route_requests_its_responses_uncompressed(self):
        self.start(routes={"orders": route(accept_encoding="identity")})
        self.post(headers={"Accept-Encoding": "gzip"})
        self.get("/", {"Accept-Encoding": "gzip"})
        self.assertEqual([message.get("Accept-Encoding") for message in self.service.requests], ["identity", "gzip"])

    def test_response_that_is_compressed_anyway_keeps_its_encoding(self):
        self.start(routes={"orders": route(accept_encoding="identity")})
        self.answer(201, gzip.compress(b"tea"), {"Content-Encoding": "gzip"})
        self.post()
        again = self.post(headers={"Accept-Encoding": "gzip"})
        self.assertEqual((again.get("Content-Encoding"), gzip.decompress(again.body)), ("gzip", b"tea"))

    def test_every_kind_of_framing(self):
        self.start()
        for key, rest in enumerate([b"Transfer-Encoding: chunked\r\n\r\n1\r\nt\r\n2;x=y\r\nea\r\n0\r\nX-Sum: 1\r\n\r\n",
                                    b"\r\ntea"]):
            self.service.handler = lambda connection, _, rest=rest: connection.send(
                b"HTTP/1.1 201 Created\r\nConnection: close\r\n" + rest).close()
            first = self.assert_fresh(self.post(key))
            self.assertEqual(first.body, b"tea")
            self.assert_replay(self.post(key), first)

    def test_no_content_leaves_the_connection_usable(self):
        self.start()
        self.answer(204)
        connection = self.connect()
        for _ in range(3):
            response = connection.send(order()).response()
            self.assertEqual((response.status, response.get("Content-Length")), (204, None))

    def test_large_bodies_within_the_default_limits(self):
        self.start(top={"budget_millis": "9s"})
        body, binary = os.urandom(8 << 20), {"Content-Type": "application/octet-stream"}
        self.answer(201, os.urandom(1_000_000))
        first = self.assert_fresh(self.post("k1", body, binary))
        self.assertTrue(self.service.last.body == body)
        self.assert_replay(self.post("k1", body, binary), first)

    def test_response_above_the_limit_is_delivered_once(self):
        self.start()
        body = os.urandom(3 << 20)
        self.answer(201, body)
        self.assertTrue(self.post().body == body)
        again = self.post()
        self.assert_problem(again, 409, "done-not-stored")
        self.assertEqual(again.json()["original-status"], 201)
        self.assert_runs(1)

    def test_redirect_to_the_same_path_is_not_stored(self):
        self.start()
        self.answer(307, b"", {"Location": "/orders/"})
        self.assertEqual(self.assert_fresh(self.post(), 307).get("Location"), "/orders/")
        self.answer(201)
        self.assert_fresh(self.post(target="/orders/"))

    def test_stored_cors_headers_go_only_to_their_origin(self):
        self.start()
        self.answer(201, b"", {"Access-Control-Allow-Origin": "https://a.test"})
        self.post(headers={"Origin": "https://a.test"})
        for origin, allowed in (("https://a.test", "https://a.test"), ("https://b.test", None)):
            self.assertEqual(self.post(headers={"Origin": origin}).get("Access-Control-Allow-Origin"), allowed)


class Streams(GatewayTest):
    def open_stream(self, ending, content_type="text/event-stream", **settings):
        """The service sends one event, waits for `self.go`, and calls `ending`."""
        self.start(**settings)
        self.go = self.gate()
        self.service.handler = lambda connection, _: (
            connection.start_stream(content_type).send(chunk(EVENT)), self.go.wait(), ending(connection))
        self.client = self.begin()
        self.head = self.client.head()
        self.assertEqual(self.client.chunks(len(EVENT)), EVENT)
        self.assert_problem(self.post(), 409, "in-progress")

    def assert_stored(self):
        again = self.post()
        self.assertEqual((again.get("Idempotency-Replayed"), again.body), ("true", EVENT + b"end"))
        self.assert_runs(1)

    def test_complete_stream_is_replayed(self):
        self.open_stream(lambda connection: connection.send(chunk(b"end") + chunk(b"")))
        self.go.set()
        self.assertEqual(self.client.body(self.head).body, b"end")
        self.assert_stored()

    def test_slow_response_of_another_type_streams_too(self):
        self.open_stream(lambda connection: connection.send(chunk(b"end") + chunk(b"")), "application/x-ndjson")
        self.go.set()
        self.client.body(self.head)
        self.assert_stored()

    def test_stream_is_recorded_after_the_client_has_left(self):
        self.open_stream(lambda connection: connection.send(chunk(b"end") + chunk(b"")))
        self.client.reset()
        self.assert_problem(self.post(), 409, "in-progress")
        self.go.set()
        self.settled()
        self.assert_stored()

    def test_broken_stream_has_no_last_chunk(self):
        self.open_stream(lambda connection: connection.close())
        self.go.set()
        self.assertRaises(Closed, self.client.body, self.head)
        self.assert_problem(self.settled(), 409, "outcome-unknown")

    def test_silent_stream_is_cut(self):
        self.open_stream(lambda _: None, stream_timeout_millis="2s")
        self.assertRaises(Closed, self.client.body, self.head)
        self.assert_problem(self.settled(), 409, "outcome-unknown")

    def test_long_stream_is_not_stored(self):
        self.open_stream(lambda connection: connection.send(chunk(b"x" * 50_000) * 40 + chunk(b"")))
        self.go.set()
        self.assertEqual(len(self.client.body(self.head).body), 2_000_000)
        self.assert_problem(self.post(), 409, "done-not-stored")

    def test_long_stream_ends_without_its_client(self):
        self.open_stream(lambda connection: connection.send(chunk(b"x" * 50_000) * 400 + chunk(b"")))
        self.client.reset()
        self.go.set()
        self.assert_problem(self.settled(), 409, "done-not-stored")


if __name__ == "__main__":
    main()
