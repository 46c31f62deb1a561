#!/usr/bin/env python3
"""Many slow clients, very large bodies, and reloads and random failures under load."""
import collections
import contextlib
import itertools
import os
import random
import resource
import threading
from concurrent.futures import ThreadPoolExecutor

from support import GatewayTest, eventually, main, order, route
from wire import Closed, chunk, head, request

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


class RandomFailures(GatewayTest):
    """Clients and the service hang up at random bytes. NEBIS_ROUNDS sets the number of keys."""

    @staticmethod
    def content(seed):
        dice = random.Random(seed)
        return dice.randbytes(dice.choice([0, 10, 5000, 65_536, 150_000, 600_000]))

    @staticmethod
    def framed(dice, body):
        if dice.random() < 0.5:
            return {"Content-Length": len(body)}, body
        step = dice.choice([700, 65_536])
        chunks = b"".join(chunk(body[at:at + step]) for at in range(0, len(body), step))
        return {"Transfer-Encoding": "chunked"}, chunks + chunk(b"")

    def respond(self, connection, message):
        dice = random.Random(message.target)
        message.intact, message.body = message.body == self.content(message.target), b""
        fields, body = self.framed(dice, self.content("response" + message.target))
        fields["Content-Type"] = dice.choice(["text/plain", "text/event-stream"])
        data = head("HTTP/1.1 200 OK", fields) + body
        if dice.random() < 0.7:
            connection.send(data)
        else:
            connection.send(data[:dice.randrange(len(data))])
            dice.choice([connection.close, connection.reset])()

    def submit(self, number):
        key, protected = number // 3, number // 3 % 4 > 0
        target = f"/orders/{key}" if protected else f"/other/{number}"
        dice = random.Random(number)
        fields, body = self.framed(dice, self.content(target))
        data = request("POST", target, {"Idempotency-Key": key, **fields}) + body
        connection = self.gateway.connect()
        with contextlib.suppress(Closed, ConnectionError), connection:
            if dice.random() < 0.4:
                connection.send(data[:dice.choice([dice.randrange(len(data)), len(data)])])
                dice.choice([connection.close, connection.reset])()
                return None
            response = connection.send(data).response()
            if response.status == 200:
                self.assertTrue(response.body == self.content("response" + target), target)
            return response.problem or response.status
        return None

    def test_nothing_runs_twice_is_damaged_or_leaks(self):
        def descriptors():
            return len(os.listdir(f"/proc/{self.gateway.process.pid}/fd"))
        self.service.handler = self.respond
        self.start(routes={"orders": route("/orders/*", duplicate_handler="wait", max_response_bytes=200_000)})
        before = descriptors()
        with ThreadPoolExecutor(8) as pool:
            results = set(pool.map(self.submit, range(3 * int(os.environ.get("NEBIS_ROUNDS", 150)))))
        self.assertLessEqual({200, "outcome-unknown", "done-not-stored"}, results)
        eventually(lambda: descriptors() <= before, "all connections to close")
        self.assertEqual(set(collections.Counter(seen.target for seen in self.service.requests).values()), {1})
        self.assertTrue(all(seen.intact for seen in self.service.requests))


if __name__ == "__main__":
    main()
