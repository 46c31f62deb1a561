#!/usr/bin/env python3
"""Many slow clients, very large bodies, and reloads under load."""
import collections
import itertools
import resource
import threading
from concurrent.futures import ThreadPoolExecutor

from support import GatewayTest, eventually, main, order, route
from wire import chunk, head, request

MIB = b"x" * (1 << 20)


class Load(GatewayTest):
    def test_2000_slow_clients_do_not_harm_a_normal_one(self):
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (1024, hard))  # the usual default, which the gateway must raise
        self.start(header_timeout_millis="10m", client_timeout_millis="10m")
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        starts = [b"POST / HTTP/1.1\r\nX-Slow: ", order("slow", None, {"Content-Length": 10 << 20})]
        slow = [self.connect().send(starts[i % 2]) for i in range(2000)]
        eventually(lambda: self.gateway.metric("nebis_gateway_connections") == 2000, "all slow clients")
        for key in range(10):
            for connection in slow:
                connection.send(b"x")
            first = self.assert_fresh(self.post(key))
            self.assert_replay(self.post(key), first)
        self.assert_runs(10)
        self.assertLess(self.gateway.memory_kib("VmHWM"), 128 << 10)

    def test_1_gib_each_way_needs_under_64_mib(self):
        def handler(connection, message):
            if message.method == "PUT":
                connection.reply(200, sum(connection.read(len(MIB)) == MIB for _ in range(1024)))
                return
            connection.send(head("HTTP/1.1 200 OK", {"Transfer-Encoding": "chunked"}))
            for data in itertools.repeat(chunk(MIB), 1024):
                connection.send(data)
            connection.send(chunk(b""))
        self.service.reads_body, self.service.handler = False, handler
        self.start()
        connection = self.connect().send(request("PUT", "/", {"Content-Length": 1 << 30}))
        for _ in range(1024):
            connection.send(MIB)
        self.assertEqual(connection.response().json(), 1024)
        # A protected response is the harder case: the gateway must give up storing it.
        connection.send(request("POST", "/", {"Idempotency-Key": "k1"})).head()
        self.assertEqual(sum(map(len, iter(connection.chunk, b""))), 1 << 30)
        self.assertLess(self.gateway.memory_kib("VmHWM"), 64 << 10)

    def test_50_reloads_lose_no_request(self):
        def settings(number):
            return {"store": "sqlite", "top": {"budget_millis": "9s"},
                    "routes": {"orders": route(wait_millis=1000 + number), f"other{number % 3}": route("/other")}}

        def client(name):
            with self.gateway.connect() as connection:
                for count in itertools.count():
                    if done.is_set():
                        return count
                    first = self.assert_fresh(connection.send(order(f"{name}-{count}")).response())
                    self.assert_replay(self.post(f"{name}-{count}"), first)
                    self.assert_fresh(connection.send(request("GET", "/")).response())

        self.start(**settings(0))
        done = threading.Event()
        with ThreadPoolExecutor(4) as pool:
            clients = [pool.submit(client, name) for name in "abcd"]
            try:
                for number in range(1, 51):
                    before = self.service.runs
                    eventually(lambda before=before: self.service.runs > before or clients[0].done(), "more requests")
                    self.configure(**settings(number))
                    self.assertTrue(self.gateway.reload(), self.gateway.log())
            finally:
                done.set()
        sent = sum(future.result() for future in clients)
        runs = collections.Counter(key for seen in self.service.requests for key in seen.all("Idempotency-Key"))
        self.assertEqual((len(runs), set(runs.values())), (sent, {1}))


if __name__ == "__main__":
    main()
