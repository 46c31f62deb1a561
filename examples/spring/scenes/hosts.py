# SPDX-License-Identifier: Apache-2.0
"""The order service on a JDBC URL with two hosts, which leave and return under load."""
import contextlib
import select
import socket
import subprocess
import threading
from collections.abc import Callable

from client import Answer, Request
from stage import HOST, ROOT, Mariadb, Options, Servers, expect, reserve_port, start_instances, wait_for
from traffic import Audit, Customers

# Connector/J returns to the first host after any statement in auto-commit mode. Its default is after 50.
URLS = {
    "Connector/J": "jdbc:mysql://{hosts}/app?failOverReadOnly=false&queriesBeforeRetrySource=5",
    "MariaDB Connector/J": "jdbc:mariadb:sequential://{hosts}/app",
    "pgJDBC": "jdbc:postgresql://{hosts}/postgres?targetServerType=primary&hostRecheckSeconds=0",
}


class Router:
    """One of several addresses of a database, as a proxy or a TiDB server is."""

    def __init__(self, stack: contextlib.ExitStack, target: int) -> None:
        self.port, self.target = reserve_port(stack), target
        self.start()
        stack.callback(self.kill)

    def start(self) -> None:
        self.listener = socket.create_server((HOST, self.port))
        self.sockets = {self.listener}
        self.acceptor = threading.Thread(target=self.accept, daemon=True)
        self.acceptor.start()

    def accept(self) -> None:
        with contextlib.suppress(OSError), self.listener:
            while True:
                client = self.listener.accept()[0]
                self.sockets.add(client)
                threading.Thread(target=self.forward, args=(client,), daemon=True).start()

    def forward(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection((HOST, self.target)) as server:
            other = {client: server, server: client}
            for end in other:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := (source := select.select(list(other), [], [])[0][0]).recv(65536):
                other[source].sendall(data)

    def kill(self) -> None:
        with contextlib.suppress(OSError):
            self.listener.shutdown(socket.SHUT_RDWR)
        self.acceptor.join()
        for link in self.sockets:
            with contextlib.suppress(OSError):
                link.shutdown(socket.SHUT_RDWR)


def postgres_rows(port: int, sql: str) -> list[list[str]]:
    url = f"postgres://app:app-secret@{HOST}:{port}/postgres"
    done = subprocess.run(["psql", "-XAtq", "-vON_ERROR_STOP=1", url], input=sql, capture_output=True, text=True,
                          check=False)
    expect(done.returncode == 0, done.stderr)
    return [line.split("|") for line in done.stdout.splitlines()]


def prepare_database(servers: Servers, url: str) -> tuple[int, Callable[[str], list[list[str]]]]:
    """Creates the shop's tables. Returns the server's port, and a way to query it."""
    schema = (ROOT / "examples/spring/src/main/resources/schema.sql").read_text()
    if "postgresql" in url:
        port = servers.port("postgres")
        postgres_rows(port, schema.replace("BIGINT AUTO_INCREMENT", "BIGSERIAL").replace("INSERT IGNORE", "INSERT"))
        return port, lambda sql: postgres_rows(port, sql)
    database = Mariadb(servers.port("mariadb"))
    database.rows("DROP TABLE IF EXISTS orders;" + schema)
    return servers.port("mariadb"), database.rows


def serve_through_failovers(options: Options, servers: Servers, url: str) -> None:
    port, rows = prepare_database(servers, url)
    confirmed: set[tuple[str, str]] = set()
    unknown: set[str] = set()
    with contextlib.ExitStack() as stack:
        first, second = Router(stack, port), Router(stack, port)
        # Without the resolver only the record protects an order, so a claim that was lost would run it twice.
        [instance] = start_instances(stack, options, ROOT / "examples/spring",
                                     "io.nebis.example.orders.OrderApplication", {
            "spring.datasource.url": url.format(hosts=f"{HOST}:{first.port},{HOST}:{second.port}"),
            "spring.sql.init.mode": "never", "nebis.connections": "application",
            "nebis.idempotent.lock.driver": "none", "nebis.idempotent.limits.local-cache-bytes": "0",
            "nebis.idempotent.operations.createOrder.on-unknown": "hold"}, 1)

        def customer(number: int) -> None:
            token = Request("/order/token").until_done([instance]).body["data"]
            order = Request("/order/create", {"userId": 1, "sku": "tea", "quantity": 1, "note": str(number)},
                            {"X-Idempotent-Token": token})

            def attempt() -> Answer | None:
                answer = order.send(instance.port)
                return answer if answer.status == 200 or answer.problem == "outcome-unknown" else None

            for _ in range(2):
                if (answer := wait_for(f"an answer to order {number}", attempt)).status == 200:
                    confirmed.add((str(number), str(answer.body["data"]["orderId"])))
                else:
                    unknown.add(str(number))

        returns = 4 if options.short else 40
        with Customers(customer, threads=4) as customers:
            for router in [first, first, first, second] * (returns // 4):
                customers.await_more(15)
                router.kill()
                customers.await_more(5)
                router.start()
            customers.await_more(15)
    Audit.of(confirmed, ((note, id_) for note, id_ in rows("SELECT note, id FROM orders"))).report(
        f"returns={returns} orders={len(confirmed)}", f"unknown={len(unknown)}")


def play(options: Options) -> None:
    print("The order service reaches its database through two hosts, which leave and return.")
    with Servers("mariadb", "postgres") as servers:
        for driver, url in URLS.items():
            print(f"  {driver:24}", end="", flush=True)
            serve_through_failovers(options, servers, url)
