#!/usr/bin/env python3
"""A gateway with receipts for the records of release 0.7.0, in front of a Django and two Express services.

usage: receipts_user.py NEBIS_PROGRAM write|verify CONFIG [a.b=c ...]
The PG* variables name the database, in which each service has a schema.
"""
import contextlib
import hmac
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[3] / "examples" / name) for name in ("receipts", "spring/scenes")]
from client import Request
from installation import NODE, PYTHON, install
from stage import HOST, Instance, reserve_port, wait_for

NEBIS, MODE, CONFIG, *SETTINGS = sys.argv[1:]
HERE = Path(__file__).resolve().parent
SECRET = "compat-only-receipts-0123456789abcdef"
EXPRESS = [*NODE, str(HERE / "express_user.cjs")]
SERVICES = {"django": [*PYTHON, str(HERE / "django_user.py")], "express": [*EXPRESS, "express"],
            "pools": [*EXPRESS, "pools"]}
# Each order waits at the point in its name while the gateway is killed. These then respond, to nobody.
RESPONDING = ["booked-after-commit", "limited-after-commit", "limited-before-write"]
# What each retry gets: the status, and the problem or the mode in which the order has committed.
ORDERS = {"booked-after-commit": (201, "write"), "limited-after-commit": (429, "write"),
          "limited-before-write": (201, "verify"), "killed-before-commit": (201, "verify"),
          "killed-after-commit": (503, "outcome-unknown")}


def sql(text: str) -> list[str]:
    return subprocess.check_output(["psql", "-XqAt", "-c", text], text=True).split()


def orders_of(service: str) -> list[str]:
    return [order for order in ORDERS if service != "pools" or order not in RESPONDING]


def request(service: str, order: str) -> Request:
    return Request(f"/{service}", {"order": order}, {"Host": "shop.example", "Idempotency-Key": order})


class Receipts(unittest.TestCase):
    def setUp(self) -> None:
        install()
        self.clients = self.enterContext(ThreadPoolExecutor(len(SERVICES) * len(ORDERS)))
        self.stack = self.enterContext(contextlib.ExitStack())
        self.services = {name: self.start_service(name) for name in SERVICES}
        # After a start, a killed gateway's request stays in progress for one lease.
        settings = [*SETTINGS, "lock-expire-millis=10s", "budget-millis=9s",
                    *(f"gateway.upstreams.{name}.urls=http://{HOST}:{one.port}" for name, one in self.services.items())]
        port = reserve_port(self.stack)
        self.gateway = self.start("gateway", port, NEBIS, "gateway", "--config", CONFIG, f"--listen={HOST}:{port}",
                                  *(f"--set={setting}" for setting in settings))

    def start(self, name: str, port: int, *command: str) -> Instance:
        instance = self.enterContext(
            Instance(name, ["env", f"NEBIS_RECEIPTS_SECRET={SECRET}", *command], port, Path.cwd()))
        instance.await_ready()
        return instance

    def start_service(self, name: str) -> Instance:
        if MODE == "write":
            sql(f"CREATE SCHEMA {name} CREATE TABLE entry (name text)")
        port = reserve_port(self.stack)
        return self.start(name, port, f"PGOPTIONS=-c search_path={name}", *SERVICES[name], MODE, str(port))

    def assert_open_row_is_unsigned(self, service: str) -> None:
        # The row for another pool has its attempt's id with a plus sign.
        attempt, = sql(f"SELECT replace(id, '+', '-') FROM {service}.nebis_receipt WHERE status = 0 AND id <> 'table'")
        signature = hmac.new(SECRET.encode(), f"close\nPOST\n{attempt}\n".encode(), "sha256").hexdigest()
        close = Request("/_nebis/receipts/v1/close", {},
                        {"Nebis-Receipt-Id": attempt, "Nebis-Receipt-Signature": signature})
        self.assertEqual(close.send(self.services[service].port).body, {"id": attempt, "outcome": "unsigned"})

    def retry(self, service: str, order: str) -> tuple[int, str]:
        """Retries while the key is in progress. Only the order with an open row may stay unknown."""
        def attempt() -> tuple[int, str] | None:
            answer = request(service, order).send(self.gateway.port)
            is_held = answer.problem == ORDERS[order][1]
            return None if answer.temporary and not is_held else (answer.status, answer.problem or answer.body["mode"])

        return wait_for(f"an answer to {order} from {service}", attempt)

    def write(self) -> None:
        for service in SERVICES:
            for order in orders_of(service):
                self.clients.submit(request(service, order).send, self.gateway.port)
                wait_for(f"{order} to stop in {service}", Path(f"{service}.{order}").exists)
        self.gateway.kill()
        for service in "django", "express":
            for order in RESPONDING:
                Path(f"{service}.{order}").unlink()
            query = f"SELECT id FROM {service}.nebis_receipt WHERE status > 0"
            wait_for(f"the responses in {service}", lambda query=query: len(sql(query)) == len(RESPONDING))
        for instance in self.services.values():
            instance.kill()

    def verify(self) -> None:
        for service in SERVICES:
            self.assert_open_row_is_unsigned(service)
            for order in orders_of(service):
                self.assertEqual(self.retry(service, order), ORDERS[order], f"{order} in {service}")
            self.assertCountEqual(sql(f"SELECT name FROM {service}.entry"), orders_of(service))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], f"Receipts.{MODE}"])
