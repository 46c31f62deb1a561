# SPDX-License-Identifier: Apache-2.0
"""A checkout with three steps, whose service is killed before, in and after each of them."""
import contextlib
import functools
import threading
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer

from client import Request
from stage import HOST, ROOT, Instance, Mariadb, Options, Servers, expect, start_instances, wait_for
from traffic import Audit

POINTS = [f"{when} {step}" for step in ("reserve", "charge", "points") for when in ("before", "in", "after")]
POINTS.insert(POINTS.index("in charge"), "in charge, unsent")
UNKNOWN = 4


class Bank(HTTPServer):
    """Charges again whenever it is asked. It can find a charge by its reference."""

    def __init__(self) -> None:
        super().__init__((HOST, 0), BankRequest)
        self.charges: list[tuple[str, str]] = []  # (reference, order); the position is the charge's id


class BankRequest(BaseHTTPRequestHandler):
    server: Bank

    def do_POST(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        self.server.charges.append((url.path, urllib.parse.parse_qs(url.query)["order"][0]))
        self.answer(str(len(self.server.charges) - 1))

    def do_GET(self) -> None:
        references = [reference for reference, _ in self.server.charges]
        self.answer(str(references.index(self.path)) if self.path in references else "")

    def answer(self, text: str) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        pass


def checkout_at(point: str, pause: bool = False) -> Request:
    order = f"order-{POINTS.index(point)}"
    headers = {"Idempotency-Key": order} | ({"X-Pause": point} if pause else {})
    return Request("/checkout", {"order": order, "cents": 990}, headers)


def kill_at(instance: Instance, points: list[str]) -> None:
    with ThreadPoolExecutor(len(points)) as customers:
        try:
            for point in points:
                customers.submit(checkout_at(point, pause=True).send, instance.port)
                wait_for(f"a request to get {point}", functools.partial(instance.has_logged, f"paused {point}."))
        finally:
            instance.kill()
    instance.start()
    instance.await_ready()


def play(options: Options) -> None:
    print("A checkout reserves stock, charges a card at a bank without keys, and grants points.", flush=True)
    confirmed: set[tuple[str, str]] = set()
    with contextlib.ExitStack() as stack:
        servers, bank = stack.enter_context(Servers("mariadb")), stack.enter_context(Bank())
        threading.Thread(target=bank.serve_forever, daemon=True).start()
        stack.callback(bank.shutdown)
        database = Mariadb(servers.port("mariadb"))
        database.rows("CREATE TABLE effects (id CHAR(36) PRIMARY KEY, step VARCHAR(16), order_id VARCHAR(64))")
        main_class = "io.nebis.example.steps.StepsApplication"
        [instance] = start_instances(stack, options, ROOT / "examples/spring/steps", main_class, {
            "spring.datasource.url": f"jdbc:mariadb://{servers.addresses['mariadb']}/app",
            "bank.url": f"http://{HOST}:{bank.server_port}", "nebis.idempotent.lock-expire-millis": "5000"}, 1)
        for points in [POINTS] if options.short else [[point] for point in POINTS]:
            kill_at(instance, points)
            for point in points:
                request = checkout_at(point)
                receipt = request.until_done([instance]).body
                confirmed |= {(f"{step} {request.body['order']}", effect) for step, effect in receipt.items()}
                print(f"  killed {point:20}the retry has finished the checkout", flush=True)
        stored = [(f"{step} {order}", row)
                  for row, step, order in database.rows("SELECT id, step, order_id FROM effects")]
        stored += [(f"charge {order}", str(number)) for number, (_, order) in enumerate(bank.charges)]
        unknown = database.number(f"SELECT count(*) FROM idempotent_record WHERE status = {UNKNOWN}")
    Audit.of(confirmed, stored).report(f"checkouts={len(POINTS)} effects={len(confirmed)}", f"unknown={unknown}")
    expect(unknown == 0, "a record is still unknown")
