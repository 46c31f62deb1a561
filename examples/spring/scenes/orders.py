# SPDX-License-Identifier: Apache-2.0
"""The order service on Redis and MariaDB: its regression scenes, then kills under load."""
import contextlib
import functools
import json
import subprocess
from concurrent.futures import Future, ThreadPoolExecutor

from client import Answer, Request
from stage import HOST, ROOT, Instance, Mariadb, Options, Servers, expect, reserve_port, start_instances, wait_for
from traffic import Audit, Customers, unknown_figures

STOCK = "SELECT stock FROM products WHERE sku = 'tea'"


class Shop:
    """The running instances, and every order and payment that they have confirmed."""

    def __init__(self, stack: contextlib.ExitStack, options: Options) -> None:
        self.options = options
        self.background = ThreadPoolExecutor(50)
        stack.callback(self.background.shutdown, wait=False, cancel_futures=True)
        self.servers = stack.enter_context(Servers("redis", "mariadb"))
        self.database = Mariadb(self.servers.port("mariadb"))
        self.url = f"jdbc:mariadb://{self.servers.addresses['mariadb']}/app"
        properties = {"spring.datasource.url": self.url,
                      "spring.datasource.password": "app-secret",
                      "spring.data.redis.port": str(self.servers.port("redis")),
                      "spring.data.redis.username": "nebis-lock", "spring.data.redis.password": "lock-secret",
                      "nebis.idempotent.lock-expire-millis": "4000"}
        self.instances = start_instances(stack, options, ROOT / "examples/spring",
                                         "io.nebis.example.orders.OrderApplication", properties,
                                         2 if options.short else 3)
        self.first, self.second = self.instances[:2]
        for instance, kind in ((self.first, "with the native driver"), (self.second, "driver host-sql")):
            wait_for(f"{instance.name} to log '{kind}'", functools.partial(instance.has_logged, kind))
        self.initial_stock = self.database.number(STOCK)
        self.orders: set[tuple[str, str]] = set()
        self.payments: set[tuple[str, str]] = set()

    def new_order(self, note: str, sku: str = "tea") -> Request:
        token = Request("/order/token").until_done(self.instances).body["data"]
        return Request("/order/create", {"userId": 1, "sku": sku, "quantity": 1, "note": note},
                       {"X-Idempotent-Token": token})

    def confirm(self, order: Request, answer: Answer) -> int:
        expect(answer.status == 200, f"the order '{order.body['note']}' got {answer}")
        self.orders.add((order.body["note"], str(answer.body["data"]["orderId"])))
        return answer.body["data"]["orderId"]

    def pay(self, order_id: int) -> Answer:
        answer = Request("/order/pay", {"orderId": order_id, "userId": 1}).until_done(self.instances)
        self.payments.add((str(order_id), str(answer.body["data"]["paymentId"])))
        return answer

    def send_later(self, request: Request, instance: Instance) -> Future[Answer]:
        return self.background.submit(request.send, instance.port)

    def expect_rows(self, order: Request, count: int) -> None:
        found = self.database.number(f"SELECT count(*) FROM orders WHERE note = '{order.body['note']}'")
        expect(found == count, f"the order '{order.body['note']}' has {found} rows instead of {count}")

    def expect_replay(self, order: Request, instance: Instance) -> None:
        answer = order.until_done([instance])
        self.confirm(order, answer)
        expect(answer.replayed, f"the order '{order.body['note']}' was not replayed: {answer}")
        self.expect_rows(order, 1)

    def audit(self) -> Audit:
        orders = self.database.rows("SELECT note, id FROM orders")
        payments = self.database.rows("SELECT order_id, id FROM payments")
        sold = self.initial_stock - self.database.number(STOCK)
        ordered = self.database.number("SELECT sum(quantity) FROM orders WHERE sku = 'tea'")
        expect(sold == ordered, f"{ordered} items were ordered, but the stock fell by {sold}")
        return (Audit.of(self.orders, ((note, id_) for note, id_ in orders))
                + Audit.of(self.payments, ((order, id_) for order, id_ in payments)))


def normal(shop: Shop) -> str:
    order = shop.new_order("normal")
    order_id = shop.confirm(order, order.until_done([shop.first]))
    shop.pay(order_id)
    shop.expect_rows(order, 1)
    return f"order {order_id} was created and paid"


def double_click(shop: Shop) -> str:
    order = shop.new_order("double click")
    order_id = shop.confirm(order, order.until_done([shop.first]))
    shop.expect_replay(order, shop.second)
    expect(shop.pay(order_id).body == shop.pay(order_id).body, "two clicks on 'pay' got different receipts")
    changed = Request(order.path, order.body | {"quantity": 2}, order.headers).until_final([shop.second])
    expect(changed.problem == "mismatch", f"another order with a used token got {changed}")
    return f"another instance replayed order {order_id}, and refused its token for a different order"


def retry_after_failure(shop: Shop) -> str:
    order = shop.new_order("retry after failure", sku="teapot")
    refusal = order.until_final([shop.first])
    expect(refusal.status == 400 and refusal.body["message"] == "out of stock", f"an empty shelf gave {refusal}")
    shop.expect_rows(order, 0)
    shop.database.rows("UPDATE products SET stock = 5 WHERE sku = 'teapot'")
    order_id = shop.confirm(order, order.until_done([shop.second]))
    shop.expect_rows(order, 1)
    return f"out of stock and rolled back; after a delivery, the same request created order {order_id}"


def retry_after_timeout(shop: Shop) -> str:
    order = shop.new_order("retry after a time-out")
    with shop.database.locking(STOCK):
        expect(order.send(shop.first.port, timeout=0.5).status == 0, "the client did not time out")
        shop.database.await_statement("UPDATE products")
        wait_for("a retry to get 409", lambda: order.send(shop.second.port, timeout=5).problem == "in-progress")
    shop.expect_replay(order, shop.second)
    return "the client gave up; its retry got 409 while the order ran, and then the first attempt's response"


def concurrent_duplicates(shop: Shop) -> str:
    order = shop.new_order("concurrent duplicates")
    copies = [shop.send_later(order, shop.instances[copy % len(shop.instances)]) for copy in range(50)]
    answers = [copy.result() for copy in copies]
    for answer in answers:
        if not answer.temporary:
            shop.confirm(order, answer)
    shop.confirm(order, order.until_done(shop.instances))
    shop.expect_rows(order, 1)
    replayed = sum(answer.replayed for answer in answers)
    return f"50 copies made one order; {replayed} were replayed and {sum(a.temporary for a in answers)} told to retry"


def retry_after_restart(shop: Shop) -> str:
    finished, interrupted = shop.new_order("finished before the kill"), shop.new_order("interrupted by the kill")
    shop.confirm(finished, finished.until_done([shop.first]))
    unrecorded = shop.new_order("killed after the commit")
    with shop.database.finishes_failing():
        order_id = shop.confirm(unrecorded, unrecorded.until_done([shop.first]))
        payment = Request("/order/pay", {"orderId": order_id, "userId": 1}).until_done([shop.first])
        with shop.database.locking(STOCK):
            attempt = shop.send_later(interrupted, shop.first)
            shop.database.await_statement("UPDATE products")
            shop.first.kill()
    expect(attempt.result().status == 0, "a killed instance answered")
    shop.first.start()
    shop.first.await_ready()
    shop.expect_replay(finished, shop.first)
    shop.expect_replay(unrecorded, shop.first)
    expect(shop.pay(order_id).body == payment.body, "the resolver found another payment")
    shop.confirm(interrupted, interrupted.until_done([shop.first]))
    shop.expect_rows(interrupted, 1)
    return "after kill -9, one order was replayed, the resolver found another, and an interrupted one ran again"


def frozen_instance(shop: Shop) -> str:
    order = shop.new_order("frozen instance")
    with contextlib.ExitStack() as freeze:
        # The foreign key takes only a shared lock on the user, so the frozen transaction blocks no other order.
        with shop.database.locking("SELECT id FROM users WHERE id = 1"):
            attempt = shop.send_later(order, shop.second)
            shop.database.await_statement("INSERT INTO orders")
            freeze.enter_context(shop.second.frozen())
        shop.confirm(order, order.until_done([shop.first]))
    late = attempt.result()
    expect(late.problem == "fenced-off" or late.replayed, f"the instance that had lost its lease answered {late}")
    shop.expect_replay(order, shop.second)
    return "another instance took the order over; the frozen one woke up and rolled back"


def shared_table(shop: Shop) -> str:
    """Starts the C++ gateway on the same record table, in front of one instance."""
    configuration, token_file = shop.options.logs / "gateway.json", shop.options.logs.resolve() / "dashboard-token"
    with contextlib.ExitStack() as stack:
        port, admin = reserve_port(stack), reserve_port(stack)
        configuration.write_text(json.dumps({"nebis": {"idempotent": {
            "datasources": {"primary": {"url": shop.url, "username": "app", "password": "app-secret"}},
            "lock": {"url": f"redis://nebis-lock:lock-secret@{shop.servers.addresses['redis']}"},
            "dashboard": {"token-file": str(token_file)},
            "gateway": {"listen": f"{HOST}:{port}", "admin": f"{HOST}:{admin}",
                        "upstream": [f"http://{HOST}:{shop.first.port}"],
                        "routes": {"gatewayPay": {"paths": ["/order/pay"], "caller": "public"}}}}}}))
        nebis, config = str(shop.options.nebis), ["--config", str(configuration)]
        gateway = stack.enter_context(Instance("gateway", [nebis, "gateway", *config], port, shop.options.logs))
        gateway.await_ready()
        order = shop.new_order("shared table")
        order_id = shop.confirm(order, order.until_done(shop.instances))
        payment = Request("/order/pay", {"orderId": order_id, "userId": 1}, {"Idempotency-Key": "shared-table-1"})
        expect(payment.until_done([gateway]).body == shop.pay(order_id).body, "the gateway got another receipt")
        listed = subprocess.run([nebis, "records", "list", *config, "-o", "json"], capture_output=True, text=True,
                                check=False)
        expect(listed.returncode == 0, f"nebis records list failed: {listed.stderr}")
        listing = Request("/api/v1/records", None, {"Nebis-Token": token_file.read_text().strip()})
        dashboard = wait_for("the dashboard", lambda: listing.send(admin).body)["records"]
    for reader, records in (("nebis records", json.loads(listed.stdout)), ("the dashboard", dashboard)):
        operations = {record["operation"] for record in records}
        expect(operations == {"createOrder", "payOrder", "gatewayPay"}, f"{reader} lists only {operations}")
    return "`nebis records` and the dashboard list the records of the Java instances and of a C++ gateway"


def kills_under_load(shop: Shop) -> str:
    def customer(number: int) -> None:
        order = shop.new_order(f"customer {number}")
        second_click = shop.background.submit(order.until_done, shop.instances)
        order_id = shop.confirm(order, order.until_done(shop.instances))
        shop.pay(order_id)
        shop.pay(shop.confirm(order, second_click.result()))

    victims = shop.instances[1:] if shop.options.short else shop.instances * 2
    servers = ["redis"] if shop.options.short else ["redis", "mariadb"]
    with Customers(customer) as customers:
        for instance in victims:
            customers.kill_and_restart(instance)
        for server in servers:
            shop.servers.command("kill", server)
            if server == "redis":
                customers.await_more(20)
            shop.servers.command("start", server)
            customers.await_more(20)
    return f"{customers.served} customers clicked twice during {len(victims) + len(servers)} kills"


SCENES = {
    "normal": normal,
    "double click": double_click,
    "retry after failure": retry_after_failure,
    "retry after a time-out": retry_after_timeout,
    "concurrent duplicates": concurrent_duplicates,
    "retry after a restart": retry_after_restart,
    "frozen past its lease": frozen_instance,
    "one table with C++": shared_table,
    "kills under load": kills_under_load,
}


def play(options: Options) -> None:
    with contextlib.ExitStack() as stack:
        shop = Shop(stack, options)
        print(f"{len(shop.instances)} instances of the order service run on Redis and MariaDB.")
        print("The second uses the application's connections instead of the native drivers.", flush=True)
        for name, scene in SCENES.items():
            print(f"  {name:24}", end="", flush=True)
            print(scene(shop), flush=True)
        # A record that was UNKNOWN earlier has been settled by its missing mark or by the resolver.
        unknown = shop.database.rows("SELECT version, trace_id FROM idempotent_record WHERE status = 4")
        shop.audit().report(f"orders={len(shop.orders)} payments={len(shop.payments)}",
                            unknown_figures(unknown, shop.instances))
