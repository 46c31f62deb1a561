#!/usr/bin/env python3
"""Clients that do not read a response which is too large to store cannot keep other results from being recorded."""
import contextlib
import socket
import threading

from support import GatewayTest, eventually, main, order
from wire import Connection, Message, chunk, head

CLIENTS = 10


class UnreadResponses(GatewayTest):
    def test_they_are_dropped_when_other_results_wait(self) -> None:
        self.assert_dropped(bytes_per_second=0)

    def test_a_steady_trickle_is_dropped_too(self) -> None:
        self.assert_dropped(bytes_per_second=16_000)

    def trickle(self, client: socket.socket, bytes_per_second: int) -> None:
        def read() -> None:
            with contextlib.suppress(OSError):
                while not ended.wait(0.25) and client.recv(bytes_per_second // 4):
                    pass
        ended = self.gate()
        threading.Thread(target=read, daemon=True).start()

    def assert_dropped(self, bytes_per_second: int) -> None:
        def respond(connection: Connection, _: Message) -> None:
            release.wait()
            connection.socket.settimeout(None)
            connection.send(head("HTTP/1.1 201 Created", {"Transfer-Encoding": "chunked"}))
            connection.send(chunk(b"r" * 2_000_000) + chunk(b""))
        release = self.gate()
        self.service.handler = respond
        self.start(max_buffered_bytes="16MiB", client_timeout_millis="10m")
        clients = [self.enterContext(socket.socket()) for _ in range(CLIENTS)]
        for key, client in enumerate(clients):
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 << 10)
            client.connect(("127.0.0.1", self.gateway.port))
            client.sendall(order(key))
            if bytes_per_second:
                self.trickle(client, bytes_per_second)
        eventually(lambda: self.service.runs == CLIENTS, "all requests")
        release.set()
        self.assert_logged("it had not read a response that cannot be replayed")
        waiting = 'nebis_gateway_waiting_requests{limit="max-buffered-bytes"}'
        eventually(lambda: self.gateway.metric(waiting) == 0, "all responses to be read", 120)
        for client in clients:
            client.close()
        for key in range(CLIENTS):
            self.assert_problem(self.settled(key), 409, "done-not-stored")
        self.assert_runs(CLIENTS)


if __name__ == "__main__":
    main()
