#!/usr/bin/env python3
"""Choosing an instance of the service: health checks, draining, limits and the forms of its URL."""
import signal
import socket
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from support import NEBIS, GatewayTest, eventually, main, order, route
from wire import Connection, Message, Service, request


class Instances(GatewayTest):
    def start_with(self, *urls: str, **settings: Any) -> None:
        self.start(upstreams={"default": {"urls": urls, **settings}})

    def wait_for(self, service: Service, state: str) -> None:
        line = f"default 127.0.0.1:{service.port} {state}\n".encode()
        eventually(lambda: line in self.gateway.admin("/upstreams").body, line)

    def test_failed_health_check_drains_an_instance(self) -> None:
        gate, draining = self.gate(), self.gate()

        def handle(connection: Connection, message: Message) -> None:
            if message.target == "/health":
                connection.reply(503 if draining.is_set() else 200)
            elif gate.wait():
                connection.reply(201)
        self.service.handler = handle
        self.start_with(self.service.url, health_path="/health", health_interval_millis=20)
        running = self.connect().send(order())
        self.wait_for(self.service, "up 1")
        draining.set()
        self.wait_for(self.service, "draining 1")
        self.assertTrue(self.gateway.reload())
        self.assert_problem(self.post("k2"), 502, "upstream-unreachable")
        self.assertEqual(self.gateway.admin("/healthz").status, 503)
        gate.set()
        self.assert_fresh(running.response())
        self.wait_for(self.service, "down 0")
        draining.clear()
        self.wait_for(self.service, "up 0")
        self.assert_fresh(self.post("k2"))

    def test_removed_instance_is_listed_until_it_is_idle(self) -> None:
        self.start()
        gate, running = self.hold(), self.begin()
        self.configure(upstream=self.serve().url)
        self.assertTrue(self.gateway.reload())
        self.wait_for(self.service, "draining 1")
        self.assert_fresh(self.post("k2"))
        gate.set()
        self.assert_fresh(running.response())
        self.assertNotIn(b":%d " % self.service.port, self.gateway.admin("/upstreams").body)

    def test_instance_that_keeps_failing_is_skipped(self) -> None:
        for fail in (lambda connection, _: connection.reply(503), lambda connection, _: connection.reset()):
            failing = self.serve(fail)
            self.start_with(self.service.url, failing.url)
            for key in range(100):
                self.post(key)
            self.assertIn(failing.runs, range(3, 7))

    def test_only_instance_is_never_skipped(self) -> None:
        self.start_with(self.service.url)
        self.answer(503)
        for key in range(6):
            self.assert_fresh(self.post(key), 503)

    def test_requests_above_the_limit_wait(self) -> None:
        self.start_with(self.service.url, max_requests=2)
        gate = self.hold()
        with ThreadPoolExecutor(12) as pool:
            responses = pool.map(self.post, range(60))
            eventually(lambda: self.gateway.metric("nebis_gateway_connections") == 12, "all clients")
            self.wait_for(self.service, "up 2")
            gate.set()
            self.assertEqual({response.status for response in responses}, {201})
        self.assert_runs(60)

    def test_request_that_waits_too_long_releases_its_key(self) -> None:
        self.start(upstreams={"default": {"urls": self.service.url, "max_requests": 1}},
                   routes={"orders": route(timeout_millis=100)})
        self.hold()
        self.begin(None, target="/other")
        for _ in range(2):
            self.assert_problem(self.post(), 503, "overloaded")
        self.assert_runs(1)

    def test_unix_socket(self) -> None:
        listener = self.enterContext(socket.create_server(str(self.folder / "app.sock"), family=socket.AF_UNIX))
        self.start_with(f"unix:{self.folder}/app.sock")
        client = self.connect().send(order())
        with listener.accept()[0] as peer:
            self.assertTrue(peer.recv(4096).startswith(b"POST /orders HTTP/1.1\r\nHost: shop.test\r\n"))
            peer.sendall(b"HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\nok")
            first = self.assert_fresh(client.response())
        self.assert_replay(self.post(), first)

    def test_path_prefix(self) -> None:
        self.start_with(self.service.url + "/shop/")
        for target, seen in (("/a..b?c=/../", "/shop/a..b?c=/../"), ("http://shop.test?a", "/shop/?a")):
            self.get(target)
            self.assertEqual(self.service.last.target, seen)
        for target in ("/../admin", "/%2e%2E/admin", "/..;/admin", "/..%2fadmin", "/..\\admin", "/..", "/%252e./a"):
            self.assert_problem(self.get(target), 400, "bad-request")

    def test_invalid_settings(self) -> None:
        for settings in ({"urls": "unix:app.sock"}, {"urls": "unix:/" + "x" * 120}, {"urls": self.service.url + "/a b"},
                         {"urls": self.service.url, "health_path": "healthz"}):
            self.configure(upstreams={"default": settings})
            self.assertEqual(self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml").returncode, 5, settings)

    def test_readiness_includes_the_service(self) -> None:
        service = self.serve(listening=False)
        self.start_with(service.url)
        health = self.gateway.admin("/healthz")
        self.assertEqual((health.status, health.body), (503, b"unavailable\nupstream default: unavailable\n"))
        service.listen()
        eventually(lambda: self.gateway.admin("/healthz").status == 200, "readiness")

    def test_only_safe_requests_are_resent(self) -> None:
        self.start(routes={"pay": route("/pay", methods="GET", key_required=False)})
        self.service.handler = lambda connection, message: (
            connection.reply(200) if message.number == 2 else connection.reset())
        self.assertEqual(self.get().status, 200)
        for data, sends in ((request("GET", "/"), 2), (request("GET", "/pay"), 1), (request("DELETE", "/"), 1),
                            (order(None), 1), (order(body=None, method="GET"), 1)):
            before = self.service.runs
            self.assert_problem(self.gateway.exchange(data), 502, "upstream-failed")
            self.assert_runs(before + sends)

    def test_connections_close_during_the_drain_notice(self) -> None:
        self.start(drain_notice_millis="10m")
        self.gateway.process.send_signal(signal.SIGTERM)
        eventually(lambda: self.gateway.admin("/healthz").status == 503, "the notice")
        self.assertEqual([self.post(key).get("Connection") for key in (None, "k1")], ["close"] * 2)


if __name__ == "__main__":
    main()
