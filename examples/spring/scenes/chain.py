# SPDX-License-Identifier: Apache-2.0
"""A chain of three services: the shop calls orders, which calls payments. The middle one is killed."""
import contextlib
from concurrent.futures import ThreadPoolExecutor

from client import Answer, Request
from stage import HOST, ROOT, Instance, Mariadb, Options, Servers, expect, start_instances, wait_for
from traffic import Audit, Customers

MODULE = ROOT / "examples/spring/chain"
PRODUCTS = 100
UNKNOWN = 4


class Chain:
    """The running services, and every row that they have confirmed."""

    def __init__(self, stack: contextlib.ExitStack, options: Options) -> None:
        self.background = ThreadPoolExecutor(2)
        stack.callback(self.background.shutdown, wait=False, cancel_futures=True)
        servers = stack.enter_context(Servers("mariadb"))
        self.database = Mariadb(servers.port("mariadb"))
        self.database.rows((MODULE / "schema.sql").read_text())
        self.database.rows("SET GLOBAL innodb_lock_wait_timeout = 600")  # a payment waits through a restart
        properties = {"spring.datasource.url": f"jdbc:mariadb://{servers.addresses['mariadb']}/app",
                      "spring.datasource.password": "app-secret", "nebis.idempotent.lock-expire-millis": "6000"}
        self.instances: list[Instance] = []
        for name in ("payments", "orders", "shop"):
            properties["nebis.connections"] = "application" if name == "orders" else "native"
            self.instances += start_instances(stack, options, MODULE, f"io.nebis.example.chain.{name.title()}",
                                              properties | {"spring.application.name": name}, 1)
            address = f"http://{HOST}:{self.instances[-1].port}"
            properties[f"spring.cloud.discovery.client.simple.instances.{name}[0].uri"] = address
        _, self.orders, self.shop = self.instances
        self.confirmed: set[tuple[str, str]] = set()

    def buy(self, cart: str, product: int) -> Answer:
        """Sends one request. Every retry is the services' own."""
        headers = {"Idempotency-Key": cart, "X-Request-Id": f"request-{cart}"}
        answer = Request("/checkout", {"id": cart, "product": product}, headers).send(self.shop.port)
        expect(answer.status == 200 and len(answer.body["rows"]) == 3, f"the cart '{cart}' got {answer}")
        self.confirmed.update([(f"{service} {cart}", row) for service, row in answer.body["rows"].items()])
        return answer

    def audit(self) -> Audit:
        others = self.database.number("SELECT count(*) FROM effects WHERE NOT request_id <=> concat('request-', cart)")
        expect(others == 0, f"{others} rows lack the customer's request id")
        rows = self.database.rows("SELECT service, cart, id FROM effects")
        return Audit.of(self.confirmed, ((f"{service} {cart}", row) for service, cart, row in rows))


def normal(chain: Chain) -> str:
    first, second = chain.buy("normal", 1), chain.buy("normal", 1)
    expect(second.replayed and second.body == first.body, f"a second click got {second}")
    return "each service wrote one row, and a second click was replayed"


def middle_killed(chain: Chain) -> str:
    database = chain.database
    with database.locking("SELECT product FROM revenue WHERE product = 3"):
        with database.locking("SELECT product FROM stock WHERE product = 2"):
            paid = chain.background.submit(chain.buy, "paid", 2)
            paying = chain.background.submit(chain.buy, "paying", 3)
            database.await_statement("UPDATE stock")
            database.await_statement("UPDATE revenue")
            chain.orders.kill()
        chain.orders.start()
        chain.orders.await_ready()
        retried = "SELECT count(*) FROM idempotent_record WHERE attempts > 1"
        wait_for("both orders to run a step again", lambda: database.number(retried) >= 4)
        paid.result()
        expect(not paying.done(), "a checkout ended while its payment was running")
    paying.result()
    return "two orders continued; a finished payment was replayed, and a running one was awaited"


def kills_under_load(chain: Chain) -> str:
    def customer(number: int) -> None:
        chain.buy(f"customer-{number}", 1 + number % PRODUCTS)

    with Customers(customer) as customers:
        for _ in range(2):
            customers.kill_and_restart(chain.orders)
        customers.await_more(40)
    return f"{customers.served} customers sent one request each; the middle service was killed twice"


SHORT_SCENES = {"normal": normal, "middle service killed": middle_killed}
SCENES = SHORT_SCENES | {"kills under load": kills_under_load}


def play(options: Options) -> None:
    with contextlib.ExitStack() as stack:
        chain = Chain(stack, options)
        print("The shop calls orders through OpenFeign, and orders calls payments through RestClient.", flush=True)
        for name, scene in (SHORT_SCENES if options.short else SCENES).items():
            print(f"  {name:24}", end="", flush=True)
            print(scene(chain), flush=True)
        unknown = chain.database.number(f"SELECT count(*) FROM idempotent_record WHERE status = {UNKNOWN}")
        chain.audit().report(f"effects={len(chain.confirmed)}", f"unknown={unknown}")
        expect(unknown == 0, "a record is still unknown")
