# SPDX-License-Identifier: Apache-2.0
"""The checkout service: Seata's AT mode over two databases, with instances and the coordinator killed."""
import contextlib
from concurrent.futures import ThreadPoolExecutor

from client import Answer, Request
from stage import ROOT, Mariadb, Options, Servers, expect, start_instances, wait_for
from traffic import LIST_UNKNOWN_ATTEMPTS, Audit, Customers, unknown_figures

MODULE = ROOT / "examples/spring/seata"
PRODUCTS = 100
SOLD_OUT = 0
# The first has its transaction in the service, and the second on the protected method.
PATHS = ("/checkout", "/global-checkout")


class Checkout:
    """The running instances, and every order that they have confirmed."""

    def __init__(self, stack: contextlib.ExitStack, options: Options) -> None:
        self.options = options
        self.background = ThreadPoolExecutor(16)
        stack.callback(self.background.shutdown, wait=False, cancel_futures=True)
        self.servers = stack.enter_context(Servers("mariadb", "seata"))
        self.database = Mariadb(self.servers.port("mariadb"))
        self.database.rows((MODULE / "schema.sql").read_text())
        self.stocked = self.stock()
        url = f"jdbc:mariadb://{self.servers.addresses['mariadb']}"
        properties = {"spring.datasource.url": f"{url}/app", "stock.url": f"{url}/stock",
                      "spring.datasource.password": "app-secret",
                      "seata.service.grouplist.default": self.servers.addresses["seata"],
                      "nebis.idempotent.lock-expire-millis": "4000"}
        self.instances = start_instances(stack, options, MODULE, "io.nebis.example.checkout.CheckoutApplication",
                                         properties, 2 if options.short else 3)
        self.database.rows(LIST_UNKNOWN_ATTEMPTS)
        self.first, self.second = self.instances[:2]
        self.confirmed: set[tuple[str, str]] = set()

    def stock(self) -> int:
        return self.database.number("SELECT sum(stock) FROM stock.products")

    def confirm(self, request: Request, answer: Answer) -> Answer:
        expect(answer.status == 200, f"the cart '{request.body['id']}' got {answer}")
        self.confirmed.add((request.body["id"], answer.body["orderId"]))
        return answer

    def expect_orders(self, request: Request, count: int) -> None:
        found = self.database.number(f"SELECT count(*) FROM orders WHERE cart = '{request.body['id']}'")
        expect(found == count, f"the cart '{request.body['id']}' has {found} orders instead of {count}")

    def await_phase_two(self) -> None:
        """Waits until Seata has deleted the undo logs of its commits, by which time it has forgotten them."""
        pending = " + ".join(f"(SELECT count(*) FROM {name}.undo_log WHERE log_status = 0)"
                             for name in ("app", "stock"))
        wait_for("Seata's second phase", lambda: self.database.number(f"SELECT {pending}") == 0)

    def await_second_branches(self) -> None:
        blocked = "SELECT count(*) FROM information_schema.processlist WHERE info LIKE '%products%FOR UPDATE'"
        wait_for("the requests to reach the stock", lambda: self.database.number(blocked) >= len(PATHS))

    def audit(self) -> Audit:
        orders = self.database.rows("SELECT cart, id FROM orders")
        sold = self.stocked - self.stock()
        expect(sold == len(orders), f"there are {len(orders)} orders, but the stock fell by {sold}")
        return Audit.of(self.confirmed, ((cart_id, order_id) for cart_id, order_id in orders))


def carts(name: str, product: int) -> list[Request]:
    """Returns a request for each layout."""
    return [Request(path, {"id": f"{name} at {path}", "product": product}) for path in PATHS]


def global_commit(checkout: Checkout) -> str:
    for request in carts("commit", 1):
        first = checkout.confirm(request, request.until_done([checkout.first]))
        second = request.until_done([checkout.second])
        expect(second.replayed and second.body == first.body, f"a second click got {second}")
    return "both databases committed, and another instance replayed the receipt"


def global_rollback(checkout: Checkout) -> str:
    for request in carts("rollback", SOLD_OUT):
        refusal = request.until_final([checkout.first])
        expect(refusal.status == 400, f"an empty shelf gave {refusal}")
        checkout.expect_orders(request, 0)
        checkout.database.rows(f"UPDATE stock.products SET stock = 1 WHERE id = {SOLD_OUT}")
        checkout.stocked += 1
        checkout.confirm(request, request.until_done([checkout.second]))
    expect(checkout.database.number("SELECT count(*) FROM unknown_attempts") == 0, "a rollback left a record UNKNOWN")
    return "out of stock, so Seata undid the order; after a delivery, the same request succeeded"


def killed_instance(checkout: Checkout) -> str:
    committed, interrupted = carts("killed after the commit", 2), carts("killed between branches", 3)
    with checkout.database.finishes_failing():
        receipts = [checkout.confirm(request, request.send(checkout.first.port)) for request in committed]
        checkout.await_phase_two()
        with checkout.database.locking("SELECT id FROM stock.products WHERE id = 3"):
            attempts = [checkout.background.submit(request.send, checkout.first.port) for request in interrupted]
            checkout.await_second_branches()
            for request in interrupted:
                checkout.expect_orders(request, 1)
            checkout.first.kill()
    expect(all(attempt.result().status == 0 for attempt in attempts), "a killed instance answered")
    for request, receipt in zip(committed, receipts, strict=True):
        replay = request.until_done([checkout.second])
        expect(replay.replayed and replay.body == receipt.body, f"the committed cart got {replay}")
    for request in interrupted:
        checkout.confirm(request, request.until_done([checkout.second]))
        checkout.expect_orders(request, 1)
    return "the resolver and the witness each proved a commit; half-done checkouts were undone and ran again"


def frozen_instance(checkout: Checkout) -> str:
    requests = carts("frozen", 4)
    orders = "SELECT id FROM orders WHERE cart LIKE 'frozen%'"

    def first_orders_are_undone() -> bool:
        for request in requests:
            request.send(checkout.instances[2].port, timeout=1)
        return not any(order in first_orders for order in checkout.database.rows(orders))

    with contextlib.ExitStack() as freeze:
        with checkout.database.locking("SELECT id FROM stock.products WHERE id = 4"):
            attempts = [checkout.background.submit(request.send, checkout.second.port) for request in requests]
            checkout.await_second_branches()
            first_orders = checkout.database.rows(orders)
            freeze.enter_context(checkout.second.frozen())
        wait_for("recovery", first_orders_are_undone)
    for request, attempt in zip(requests, attempts, strict=True):
        late = attempt.result()
        expect(late.status != 200 or late.replayed, f"the instance that had lost its lease answered {late}")
        checkout.confirm(request, request.until_done(checkout.instances[1:]))
        checkout.expect_orders(request, 1)
    return "the instance that woke up could not commit, and each retry made one order"


def kills_under_load(checkout: Checkout) -> str:
    def customer(number: int) -> None:
        request = carts(f"customer {number}", 1 + number % PRODUCTS)[number % len(PATHS)]
        second_click = checkout.background.submit(request.until_done, checkout.instances)
        checkout.confirm(request, request.until_done(checkout.instances))
        checkout.confirm(request, second_click.result())

    checkout.first.start()
    checkout.first.await_ready()
    with Customers(customer) as customers:
        for instance in checkout.instances:
            customers.kill_and_restart(instance)
        customers.await_more(40)
        checkout.servers.command("kill", "seata")
        checkout.servers.command("start", "seata")
        customers.await_more(40)
    return f"{customers.served} customers clicked twice; each instance and the coordinator were killed"


SHORT_SCENES = {"global commit": global_commit, "global rollback": global_rollback, "killed instance": killed_instance}
SCENES = SHORT_SCENES | {"frozen past its lease": frozen_instance, "kills under load": kills_under_load}


def play(options: Options) -> None:
    with contextlib.ExitStack() as stack:
        checkout = Checkout(stack, options)
        print(f"{len(checkout.instances)} checkout instances run on Seata and two databases.", flush=True)
        for name, scene in (SHORT_SCENES if options.short else SCENES).items():
            print(f"  {name:24}", end="", flush=True)
            print(scene(checkout), flush=True)
        unknown = checkout.database.rows("SELECT version, trace_id FROM unknown_attempts")
        checkout.audit().report(f"orders={len(checkout.confirmed)}", unknown_figures(unknown, checkout.instances))
