#!/usr/bin/env python3
"""A gateway with receipts for the records of release 0.6.0, in front of a Django and an Express service.

usage: receipts_user.py NEBIS_PROGRAM write|verify CONFIG [a.b=c ...]
The PG* variables name the database, in which each service has a schema.
"""
import contextlib
import hmac
import http.client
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
SERVICES = {"django": [*PYTHON, str(HERE / "django_user.py")], "express": [*NODE, str(HERE / "express_user.cjs")]}
# The mode in which each order commits.
ORDERS = {"finished": "write", "gateway-killed-after-commit": "write", "service-killed-after-commit": "write",
          "failed": "verify", "gateway-killed-before-commit": "verify", "service-killed-before-commit": "verify"}


def sql(text: str) -> list[str]:
    return subprocess.check_output(["psql", "-XqAt", "-c", text], text=True).split()


def request(service: str, order: str) -> Request:
    return Request(f"/{service}", {"order": order}, {"Host": "shop.example", "Idempotency-Key": order})


class Receipts(unittest.TestCase):
    def setUp(self) -> None:
        install()
        self.clients = self.enterContext(ThreadPoolExecutor(4))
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

    def interrupt_orders(self, prefix: str, victims: list[Instance], status: int) -> None:
        answers = []
        for service in SERVICES:
            for order in f"{prefix}-before-commit", f"{prefix}-after-commit":
                answers.append(self.clients.submit(request(service, order).send, self.gateway.port))
                wait_for(f"{order} to hang in {service}", Path(f"{service}.{order}").exists)
        for victim in victims:
            victim.kill()
        self.assertEqual([answer.result().status for answer in answers], [status] * 4)

    def assert_tombstone_stops_its_attempt(self, service: str) -> None:
        attempt, = sql(f"SELECT id FROM {service}.nebis_receipt WHERE status = -1")
        signature = hmac.new(SECRET.encode(), f"run\nPOST\n{attempt}\n/{service}".encode(), "sha256").hexdigest()
        with contextlib.closing(http.client.HTTPConnection(HOST, self.services[service].port, timeout=60)) as late:
            late.request("POST", "/_nebis/receipts/v1/run", '{"order": "failed"}',
                         {"Content-Type": "application/json", "Nebis-Receipt-Id": attempt,
                          "Nebis-Receipt-Path": f"/{service}", "Nebis-Receipt-Signature": signature})
            self.assertEqual(late.getresponse().headers["Nebis-Receipt"], "duplicate")

    def write(self) -> None:
        for service in SERVICES:
            self.assertEqual(request(service, "finished").until_final([self.gateway]).status, 201)
            self.assertEqual(request(service, "failed").send(self.gateway.port).status, 500)
        self.interrupt_orders("gateway-killed", [self.gateway], status=0)
        self.gateway.start()
        self.gateway.await_ready()
        self.interrupt_orders("service-killed", list(self.services.values()), status=502)

    def verify(self) -> None:
        for service in SERVICES:
            self.assert_tombstone_stops_its_attempt(service)
            for order, mode in ORDERS.items():
                answer = request(service, order).until_final([self.gateway])
                self.assertEqual((answer.status, answer.body), (201, {"order": order, "mode": mode}), service)
            self.assertCountEqual(sql(f"SELECT name FROM {service}.entry"), ORDERS)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], f"Receipts.{MODE}"])
