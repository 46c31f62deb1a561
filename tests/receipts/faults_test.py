"""Makes each statement of the middleware go wrong in turn. No order may be lost or doubled, with or without a key."""
import contextlib
import copy
import itertools
import re
import socket
import struct
import threading
from urllib.parse import urlencode

import django_test
import django_watching_test
import express_test
import node_watching_test
import support

ERRORS = {"fail": b"SELECT 1 / 0", "cancel": b"DO $$ BEGIN RAISE query_canceled; END $$"}
SETS_UP_SESSION = re.compile(rb"(?i)^set |version\(|current_schema|set_config\('TimeZone")


class Proxy:
    """Stands before PostgreSQL, and strikes one statement."""

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.target = support.server("postgres").port("postgres")
        self.fault, self.pattern, self.left, self.struck = None, b"", -1, None
        self.resumed, self.counting = threading.Event(), threading.Lock()
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    @contextlib.contextmanager
    def striking(self, fault, pattern, number):
        self.resumed = threading.Event()
        self.fault, self.pattern, self.struck, self.left = fault, pattern, None, number
        try:
            yield
        finally:
            self.left = -1
            self.resumed.set()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, faults = self.listener.accept()[0], []
                server = socket.create_connection(("127.0.0.1", self.target))
                threading.Thread(target=self.serve, args=(client, server, faults), daemon=True).start()

    def serve(self, client, server, faults):
        with client, server:
            replies = threading.Thread(target=self.run, args=(self.forward_replies, client, server, faults))
            replies.daemon = True
            replies.start()
            self.run(self.forward_requests, client, server, faults)
            replies.join()

    @staticmethod
    def run(forward, client, server, faults):
        for end in client, server:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(OSError, struct.error):
            forward(client, server, faults)
        for end in client, server:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def forward_requests(self, client, server, faults):
        stream, kind = client.makefile("rb"), b""  # the first message has no kind
        while True:
            body = stream.read(struct.unpack("!I", stream.read(4))[0] - 4)
            if kind in (b"Q", b"P") and self.is_struck(text := body.split(b"\0")[kind == b"P"]):
                if self.fault in ERRORS:
                    body = body.replace(text + b"\0", ERRORS[self.fault] + b"\0", 1)
                else:
                    faults.append((self.fault, self.resumed))
            server.sendall(kind + struct.pack("!I", len(body) + 4) + body)
            kind = stream.read(1)

    def is_struck(self, text):
        if self.left < 0 or not text or self.pattern not in text or SETS_UP_SESSION.search(text):
            return False
        with self.counting:
            self.left -= 1
            if self.left == -1:
                self.struck = text
            return self.left == -1

    @staticmethod
    def forward_replies(client, server, faults):
        while reply := server.recv(1 << 16):
            if faults:
                fault, resumed = faults.pop()
                if fault == "lose":
                    return
                resumed.wait()
            client.sendall(reply)


class Faults(support.Fixture):
    faults = ("fail", "cancel", "lose")
    # In the application's own transaction, only the statements on the receipt table are the middleware's.
    orders = (({"write": "statement"}, b""), ({"write": "transaction"}, b"nebis"))

    @classmethod
    def setUpClass(cls):
        cls.proxy = cls.enterClassContext(contextlib.closing(Proxy()))
        super().setUpClass()

    def test_no_order_is_lost_or_doubled(self):
        for fault, (query, pattern) in itertools.product(self.faults, self.orders):
            for number in itertools.count():
                status = self.order_while_striking(fault, pattern, number, query)
                if not self.proxy.struck:
                    self.assertGreaterEqual(number, 2)
                    break
                with self.subTest(fault=fault, statement=self.proxy.struck[:60], **query):
                    self.assert_others_can_order(query)
                    self.assert_at_most_once(status, query)

    def order_while_striking(self, fault, pattern, number, query):
        """On a slow machine, the driver's short time-out may end an order before its statement with that number."""
        for _ in range(10):
            self.new_attempt()
            with self.proxy.striking(fault, pattern, number):
                status = self.post(**query).status
            if self.proxy.struck or "stall" not in self.faults or (status == 201 and number >= 2):
                break
            self.assert_at_most_once(status, query)
        return status

    def assert_others_can_order(self, query):
        customers = [copy.copy(self) for _ in range(3)]
        for number, customer in enumerate(customers):
            customer.name = f"{self.name}-{number}"
            customer.status = self.send("POST", "/check/entries?" + urlencode({"name": customer.name} | query)).status
        for customer in customers:
            self.assertIn(customer.state()["rows"], [1] if customer.status == 201 else [0, 1])
        # On a slow machine, an order may meet the driver's short time-out.
        self.assertTrue("stall" in self.faults or all(customer.status == 201 for customer in customers))

    def assert_at_most_once(self, status, query):
        if self.decide()["outcome"] == "closed":
            self.assertNotEqual(status, 201)
            name = self.name
            self.new_attempt()
            self.name = name
            status = self.post(**query).status
        self.assertIn(self.state()["rows"], [1] if status == 201 else [0, 1])


class WatchedTypeormWithFaults(Faults):
    faults, layer = (*Faults.faults, "stall"), "typeorm"

    @classmethod
    def command(cls):
        return ["QUERY_TIMEOUT=1000", *node_watching_test.service("express", cls.layer, cls.proxy.port)]


class FurtherKnexWithFaults(WatchedTypeormWithFaults):
    layer = "knex"


class WatchedDjangoWithFaults(Faults):
    @classmethod
    def command(cls):
        return django_watching_test.on_postgres(cls.proxy.port, CONN_MAX_AGE=None)


class FurtherExpressInOneTransaction(Faults):
    orders = (({}, b""),)

    @classmethod
    def command(cls):
        name = support.postgres_database()[1]
        return express_test.express(f"postgres://app:app-secret@127.0.0.1:{cls.proxy.port}/{name}")


class FurtherDjangoInOneTransaction(Faults):
    orders = (({}, b""),)

    @classmethod
    def command(cls):
        return django_test.django(django_test.database(
            "postgresql", support.postgres_database()[1], PORT=cls.proxy.port, USER="app", PASSWORD="app-secret",
            OPTIONS={"sslmode": "disable", "gssencmode": "disable"}))


del Faults
