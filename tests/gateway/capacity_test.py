#!/usr/bin/env python3
"""What the gateway does when the service's slots, its memory or its descriptors are in use."""
import contextlib
import signal
import socket
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

from pki import Certificate
from support import NEBIS, GatewayTest, eventually, main, order, route
from wire import PATIENCE, Closed, Connection, Message, Service, chunk, head, request

MIB = 1 << 20
TEXT = {"Content-Type": "text/plain"}
REPORT = b"r" * 1_000_000


class CapacityTest(GatewayTest):
    def refusals(self, limit: str) -> float:
        return self.gateway.metric(f'nebis_gateway_refusals_total{{limit="{limit}"}}')

    def wait_for_waiting(self, limit: str, count: int) -> None:
        name = f'nebis_gateway_waiting_requests{{limit="{limit}"}}'
        eventually(lambda: self.gateway.metric(name) == count, f"{count} requests to wait for {limit}")


class Queue(CapacityTest):
    def fill(self, waiting: int, **settings: Any) -> list[Connection]:
        """The request `running` has the only slot, and the keys from 0 on wait."""
        self.start(upstreams={"default": {"urls": self.service.url, "max_requests": 1}}, **settings)
        self.finished = self.post("finished")
        self.release = self.hold()
        self.running = self.begin("running")
        connections = [self.connect().send(order(key)) for key in range(waiting)]
        self.wait_for_waiting("max-requests", waiting)
        return connections

    def test_crash_holds_only_the_key_that_was_sent(self) -> None:
        self.fill(5, store="sqlite")
        self.gateway.kill()
        self.release.set()
        self.launch("--config", "nebis.yaml")
        for key in range(5):
            self.assert_fresh(self.post(key))
        self.assertEqual(self.post("running").status, 409)

    def test_stop_refuses_those_that_wait(self) -> None:
        waiting = self.fill(5, store="sqlite")
        self.gateway.process.send_signal(signal.SIGTERM)
        for connection in waiting:
            self.assert_problem(connection.response(), 503, "overloaded")
        self.release.set()
        self.assert_fresh(self.running.response())
        self.assertEqual(self.gateway.process.wait(PATIENCE), 0)
        self.assert_runs(2)
        self.launch("--config", "nebis.yaml")
        self.assert_fresh(self.post(0))

    def test_request_whose_client_has_left_is_not_sent(self) -> None:
        closed, reset, patient = self.fill(3)
        unprotected = self.connect().send(order(None))
        self.wait_for_waiting("max-requests", 4)
        closed.close()
        reset.reset()
        unprotected.close()
        self.wait_for_waiting("max-requests", 1)
        self.release.set()
        self.assert_fresh(patient.response())
        self.assert_runs(3)
        self.assertEqual(self.refusals("max-requests"), 3)
        self.assert_logged("all instances of the upstream stayed at max-requests")
        self.assert_fresh(self.post(0))

    def test_repeats_do_not_wait(self) -> None:
        self.fill(1)
        self.assert_replay(self.post("finished"), self.finished)
        self.assert_problem(self.post("running"), 409, "in-progress")
        self.assert_problem(self.post("finished", b"{}"), 422, "mismatch")

    def test_two_copies_in_the_queue_run_once(self) -> None:
        first, = self.fill(1)
        second = self.connect().send(order(0))
        self.wait_for_waiting("max-requests", 2)
        self.release.set()
        self.assert_fresh(first.response())
        self.assertIn(second.response().status, (201, 409))
        self.assert_runs(3)

    def test_waiting_duplicate_takes_no_slot(self) -> None:
        self.start(upstreams={"default": {"urls": self.service.url, "max_requests": 2}},
                   routes={"orders": route(duplicate_handler="wait", wait_millis="50s")})
        release = self.hold()
        first = self.begin()
        duplicate = self.connect().send(order())
        waiting = 'nebis_waiting_duplicates{operation="orders"}'
        eventually(lambda: self.gateway.metric(waiting) == 1, "the duplicate to wait")
        self.begin("k2")
        release.set()
        self.assert_replay(duplicate.response(), first.response())

    def test_key_is_free_while_its_request_waits_for_another_instance(self) -> None:
        urls = [self.service.url, self.serve(listening=False).url]
        self.start(upstreams={"default": {"urls": urls, "max_requests": 1}}, store="sqlite")
        release = self.hold()
        self.begin("running")
        waiting = self.connect().send(order())
        self.wait_for_waiting("max-requests", 1)
        release.set()
        first = self.assert_fresh(waiting.response())
        self.assertEqual(self.service.last.get("Idempotency-Key"), "k1")
        self.assert_replay(self.post(), first)


class Memory(CapacityTest):
    """With 16 MiB, large bodies and responses have 10 MiB, and a body of 2 MiB takes 8."""

    has_tls = False

    def start_small(self, **settings: Any) -> None:
        if not self.has_tls:
            self.start(max_buffered_bytes="16MiB", **settings)
            return
        authority = Certificate(self.folder, "authority")
        local = Certificate(self.folder, "local", authority)
        self.start(max_buffered_bytes="16MiB", tls={"cert_file": local.file, "key_file": local.key}, **settings)
        self.gateway.tls = authority.client_context()

    def slow_client(self, data: bytes) -> Connection:
        sock = self.enterContext(socket.socket())
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 << 10)
        sock.connect(("127.0.0.1", self.gateway.port))
        if self.gateway.tls:
            sock = self.gateway.tls.wrap_socket(sock, server_hostname="localhost")
        return self.enterContext(Connection(sock)).send(data)

    def dropped(self) -> float:
        return self.gateway.metric("nebis_gateway_dropped_clients_total")

    def replay_of(self, key: object) -> Message:
        """On a busy machine, this client may be taken for a slow one."""
        def attempt() -> Message | None:
            try:
                return self.settled(key)
            except Closed:
                return None
        return eventually(attempt, "a whole replay")

    def test_large_body_waits_and_small_requests_pass(self) -> None:
        self.start_small()
        release = self.hold()
        first = self.begin("k1", b"x" * 2 * MIB, TEXT)
        with ThreadPoolExecutor(1) as pool:
            second = pool.submit(self.post, "k2", b"x" * 2 * MIB, TEXT)
            self.wait_for_waiting("max-buffered-bytes", 1)
            small = [self.begin(key) for key in range(100)]
            release.set()
        for response in (first.response(), second.result(), *(one.response() for one in small)):
            self.assert_fresh(response)

    def test_wait_for_memory_ends_with_a_refusal_that_is_seen(self) -> None:
        self.start_small(client_timeout_millis=500)
        release = self.hold()
        first = self.begin("k1", b"x" * 2 * MIB, TEXT)
        self.assert_problem(self.post("k2", b"x" * MIB, TEXT), 503, "overloaded")
        self.assertEqual(self.refusals("max-buffered-bytes"), 1)
        self.assert_logged("raise gateway.max-buffered-bytes")
        release.set()
        self.assert_fresh(first.response())
        self.assert_fresh(self.post("k2", b"x" * MIB, TEXT))

    def test_uploads_leave_small_requests_their_place_in_the_queue(self) -> None:
        """Running requests fill the memory, and uploads then fill their part of the queue."""
        self.start_small()
        release = self.hold()
        waiting = 'nebis_gateway_waiting_requests{limit="max-buffered-bytes"}'
        sent: list[Connection] = []

        def send(*requests: bytes) -> list[Connection]:
            sent.extend(self.connect().send(data) for data in requests)
            eventually(lambda: self.service.runs + self.gateway.metric(waiting) + self.refusals("max-buffered-bytes")
                       + self.dropped() >= len(sent), "each request to run, wait or be refused")
            return sent[-len(requests):]
        while self.gateway.metric(waiting) == 0:
            send(order(f"running-{len(sent)}", b"x" * 60_000, TEXT))
        upload = chunk(b"x" * 40_000) + chunk(b"")
        send(*(order(key, None, {"Transfer-Encoding": "chunked"}) + upload for key in range(40)))
        self.assertGreater(self.refusals("max-buffered-bytes"), 0)
        small = send(*(order(f"small-{key}") for key in range(50)))
        release.set()
        for connection in small:
            self.assert_fresh(connection.response())

    def test_stalled_upload_gives_way(self) -> None:
        self.start_small()
        stalled = self.connect().send(order("k1", b"x" * 2 * MIB, TEXT)[:MIB])
        eventually(lambda: self.gateway.metric("nebis_gateway_memory_bytes") > 8 * MIB, "the upload to take its room")
        self.assert_fresh(self.post("small"))
        self.assertEqual(self.dropped(), 0)
        self.assert_fresh(self.post("k2", b"x" * 2 * MIB, TEXT))
        self.assert_problem(stalled.response(), 503, "overloaded")
        self.assert_logged("a slow client was dropped to free memory")
        self.assert_fresh(self.post("k1"))

    def test_body_that_never_fits(self) -> None:
        self.start_small(routes={"orders": route(), "some": route("/some", enforce_percent=1)})
        self.assert_logged("has room for a body of at most 2097152 bytes")
        chunked = order("k1", None, {"Transfer-Encoding": "chunked"}) + chunk(b"x" * 3 * MIB) + chunk(b"")
        announced = order("k1", None, {"Expect": "100-continue", "Content-Length": 3 * MIB})
        for data in (chunked, announced, order("k1", b"x" * 3 * MIB, TEXT, "/some")):
            self.assert_problem(self.gateway.exchange(data), 413, "body-too-large")
        self.assert_runs(0)

    def test_results_of_slow_readers_are_recorded(self) -> None:
        def respond(connection: Connection, message: Message) -> None:
            release.wait()
            if message.number % 2:
                connection.reply(201, REPORT)
            else:
                connection.send(head("HTTP/1.1 201 Created", {"Transfer-Encoding": "chunked"}))
                connection.send(chunk(REPORT) + chunk(b""))
        release = self.gate()
        self.service.handler = respond
        self.start_small()
        for key in range(20):
            self.slow_client(order(key))
        eventually(lambda: self.service.runs == 20, "all requests")
        release.set()
        for key in range(20):
            self.assertTrue(self.replay_of(key).body == REPORT)
        self.assertGreater(self.dropped(), 0)
        self.assert_runs(20)

    def test_results_of_slow_readers_are_recorded_with_tls(self) -> None:
        self.has_tls = True
        self.test_results_of_slow_readers_are_recorded()

    def test_stalled_upload_gives_way_with_tls(self) -> None:
        self.has_tls = True
        self.test_stalled_upload_gives_way()

    def test_stalled_handshakes_give_way(self) -> None:
        self.has_tls = True
        self.start_small(header_timeout_millis="10m")
        for _ in range(750):
            sock = self.enterContext(socket.create_connection(("127.0.0.1", self.gateway.port), PATIENCE))
            sock.sendall(b"\x16\x03\x01\x02\x00\x01")
        eventually(lambda: self.dropped() > 0, "a client to be dropped")
        self.assert_fresh(self.post())

    def test_result_is_recorded_while_requests_fill_the_memory(self) -> None:
        self.start_small()
        self.answer(201, REPORT)
        self.assertTrue(self.post("k1", b"x" * 2 * MIB, TEXT).body == REPORT)

    def test_result_counts_until_the_store_has_it(self) -> None:
        release = self.gate()
        self.service.handler = lambda connection, _: release.wait() and connection.reply(201, REPORT)
        self.start_small(store="sqlite", top={"budget_millis": "3s"})
        client = self.begin()
        other = sqlite3.connect(self.folder / "records.db", timeout=PATIENCE, isolation_level=None)
        with contextlib.closing(other):
            other.execute("BEGIN IMMEDIATE")
            release.set()
            self.assertEqual(client.response().get("Idempotency-Status"), "not-recorded")
            client.close()
            eventually(lambda: self.gateway.metric("nebis_gateway_connections") == 0, "the client to leave")
            self.assertGreater(self.gateway.metric("nebis_gateway_memory_bytes"), len(REPORT))
        eventually(lambda: self.gateway.metric("nebis_gateway_memory_bytes") == 0, "the result to be recorded")
        self.assertTrue(self.replay_of("k1").body == REPORT)

    def test_replay_without_room_waits(self) -> None:
        self.start_small()
        self.answer(201, REPORT)
        first = self.post()
        release = self.hold()
        self.begin("k2", b"x" * 2 * MIB, TEXT)
        self.begin("k3", b"x" * (MIB // 4), TEXT)
        retry = self.connect().send(order())
        self.wait_for_waiting("max-buffered-bytes", 1)
        release.set()
        self.assertTrue(retry.response().body == first.body)
        self.assert_runs(3)

    def test_stalled_streams_give_way_before_a_response_that_is_not_stored(self) -> None:
        def respond(connection: Connection, message: Message) -> None:
            if message.target == "/socket":
                connection.send(head("HTTP/1.1 101 Switching", {"Connection": "Upgrade", "Upgrade": "websocket"}))
                connection.send(REPORT * 2)
            elif message.body == b"pay":
                Service.create(connection, message)
            else:
                connection.reply(200, REPORT * 2)
        self.service.handler = respond
        self.start_small()
        only_copy = self.slow_client(order("too-large"))
        eventually(lambda: self.service.runs == 1, "the request")
        upgrade = request("GET", "/socket", {"Connection": "Upgrade", "Upgrade": "websocket"})
        for data in (upgrade, request("GET", "/")):
            before = self.dropped()
            for _ in range(120):
                self.slow_client(data)
            eventually(lambda before=before: self.dropped() > before, "a client to be dropped")
            self.assert_fresh(self.post(f"pay-{before}", b"pay", TEXT))
        self.assertEqual(len(only_copy.response().body), 2 * len(REPORT))

    def test_all_memory_is_given_back(self) -> None:
        self.start_small()
        self.answer(201, REPORT)
        for data in (order(), order(), order("k2", b"x" * MIB, TEXT)[:-1], request("GET", "/")):
            self.slow_client(data).reset()
        self.assertTrue(self.replay_of("k1").body == REPORT)
        eventually(lambda: self.gateway.metric("nebis_gateway_memory_bytes") == 0, "the count to return to 0")


class Descriptors(CapacityTest):
    def test_probes_answer_and_further_clients_are_refused(self) -> None:
        limited = self.folder / "limited"
        limited.write_text(f'#!/bin/sh\nulimit -n 256\nexec "{NEBIS}" "$@"\n')
        limited.chmod(0o700)
        with mock.patch("support.NEBIS", limited):
            self.start(header_timeout_millis="10m")
        clients = [self.connect() for _ in range(400)]
        self.assert_problem(clients[-1].response(), 503, "overloaded")
        self.assertEqual(self.gateway.admin("/livez").status, 200)
        self.assertGreater(self.refusals("open-files"), 200)
        self.assert_logged("the process is at its limit of open files")

        release = self.hold()
        before = self.refusals("open-files")
        for key, client in enumerate(clients[:100]):
            client.send(order(key))
        eventually(lambda: self.service.runs + self.refusals("open-files") - before == 100, "all requests")
        self.assertEqual(self.gateway.admin("/livez").status, 200)
        release.set()
        statuses = [client.response().status for client in clients[:100]]
        self.assertEqual(set(statuses), {201, 503})
        self.assert_fresh(clients[0].send(order(statuses.index(503))).response())


if __name__ == "__main__":
    main()
