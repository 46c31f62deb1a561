# SPDX-License-Identifier: Apache-2.0
"""Checkouts with a declined card, a second bank, a refund and a customer who gives up. Each is killed part-way."""
import contextlib
import functools
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, HTTPServer

from client import Answer, Request
from stage import HOST, ROOT, Instance, Mariadb, Options, Servers, expect, start_instances, wait_for
from traffic import Audit

UNKNOWN = 4


@dataclass(frozen=True)
class Checkout:
    story: str
    killed: str
    effects: tuple[str, ...] = ("reserve", "charge", "ship")
    status: int = 200
    failure: tuple[str, int] | None = None  # a partner's action that fails once, and its status
    retries: bool = True

    @property
    def order(self) -> str:
        return f"order-{CHECKOUTS.index(self)}"

    def request(self, pause: bool = False) -> Request:
        pausing = {"X-Pause": self.killed, "X-Pause-Id": self.order} if pause else {}
        return Request("/checkout", {"order": self.order, "cents": 990}, {"Idempotency-Key": self.order} | pausing)


@dataclass(frozen=True)
class Effect:
    id: str
    step: str
    order: str


CHECKOUTS = [
    *(Checkout("all goes well", f"{when} {step}")
      for step in ("reserve", "charge", "ship") for when in ("before", "in", "after")),
    Checkout("all goes well", "in charge, unsent"),
    Checkout("the card is declined", "in release", ("reserve", "release"), 402, ("charge", 402)),
    Checkout("the first bank is closed", "after second-bank", ("reserve", "second-bank", "ship"), 200, ("charge", 503)),
    Checkout("the shipper is closed", "in refund", ("reserve", "charge", "refund", "release"), 422, ("ship", 503)),
    Checkout("the customer gives up", "in charge", retries=False),
]


class Partners(HTTPServer):
    """Two banks and a shipper. They act again whenever they are asked, but can find an action by its reference."""

    def __init__(self) -> None:
        super().__init__((HOST, 0), PartnerRequest)
        self.effects: list[Effect] = []
        self.ids_by_reference: dict[str, str] = {}
        self.failures = {(one.order, one.failure[0]): one.failure[1] for one in CHECKOUTS if one.failure}

    def has_shipped(self, order: str) -> bool:
        return any((effect.step, effect.order) == ("ship", order) for effect in self.effects)


class PartnerRequest(BaseHTTPRequestHandler):
    server: Partners

    def do_POST(self) -> None:
        _, reference, action, order = self.path.split("/")
        if status := self.server.failures.pop((order, action), None):
            self.answer(status, "")
            return
        effect = Effect(str(len(self.server.effects)), action, order)
        self.server.effects.append(effect)
        self.server.ids_by_reference[reference] = effect.id
        self.answer(200, effect.id)

    def do_GET(self) -> None:
        self.answer(200, self.server.ids_by_reference.get(self.path[1:], ""))

    def answer(self, status: int, text: str) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        pass


def kill_during(instance: Instance, checkouts: list[Checkout]) -> None:
    with ThreadPoolExecutor(len(checkouts)) as customers:
        try:
            for checkout in checkouts:
                customers.submit(checkout.request(pause=True).send, instance.port)
                wait_for(f"a request to get {checkout.killed}",
                         functools.partial(instance.has_logged, f"paused {checkout.order}."))
        finally:
            instance.kill()
    instance.start()
    instance.await_ready()


def finish(checkout: Checkout, instance: Instance, partners: Partners) -> Answer:
    """A customer who has given up asks again only after the parcel has arrived."""
    if not checkout.retries:
        wait_for("the callback to finish a checkout", lambda: partners.has_shipped(checkout.order))
    answer = checkout.request().until_final([instance])
    expect(answer.status == checkout.status, f"{checkout} was answered with {answer}")
    print(f"  {checkout.story:26}killed {checkout.killed:19}ended with {answer.status}", flush=True)
    return answer


def audit(checkout: Checkout, answer: Answer, effects: list[Effect]) -> Audit:
    """An effect that does not belong to the checkout's story, such as a payment at the other bank, is doubled."""
    own = [effect for effect in effects if effect.order == checkout.order]
    found, expected = Counter(effect.step for effect in own), Counter(checkout.effects)
    confirmed = set(answer.body.values()) if answer.status == 200 else set()
    lost = max((expected - found).total(), len(confirmed - {effect.id for effect in own}))
    return Audit((found - expected).total(), lost)


def play(options: Options) -> None:
    print("A checkout reserves stock, charges a card at a bank without keys, and ships a parcel.", flush=True)
    answers: dict[Checkout, Answer] = {}
    with contextlib.ExitStack() as stack:
        servers, partners = stack.enter_context(Servers("mariadb")), stack.enter_context(Partners())
        threading.Thread(target=partners.serve_forever, daemon=True).start()
        stack.callback(partners.shutdown)
        database = Mariadb(servers.port("mariadb"))
        database.rows("CREATE TABLE effects (id CHAR(36) PRIMARY KEY, step VARCHAR(16), order_id VARCHAR(64))")
        main_class = "io.nebis.example.steps.StepsApplication"
        [instance] = start_instances(stack, options, ROOT / "examples/spring/steps", main_class, {
            "spring.datasource.url": f"jdbc:mariadb://{servers.addresses['mariadb']}/app",
            "partners.url": f"http://{HOST}:{partners.server_port}", "nebis.idempotent.lock-expire-millis": "5000",
            "nebis.idempotent.scheduler-interval-millis": "1000"}, 1)
        for checkouts in [CHECKOUTS] if options.short else [[checkout] for checkout in CHECKOUTS]:
            kill_during(instance, checkouts)
            answers |= {checkout: finish(checkout, instance, partners) for checkout in checkouts}
        effects = partners.effects + [Effect(*row) for row in database.rows("SELECT id, step, order_id FROM effects")]
        unknown = database.number(f"SELECT count(*) FROM idempotent_record WHERE status = {UNKNOWN}")
    total = sum((audit(checkout, answer, effects) for checkout, answer in answers.items()), Audit())
    total.report(f"checkouts={len(CHECKOUTS)} effects={len(effects)}", f"unknown={unknown}")
    expect(unknown == 0, "a record is still unknown")
