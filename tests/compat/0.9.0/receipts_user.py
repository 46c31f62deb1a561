#!/usr/bin/env python3
"""A gateway with receipts for the records of release 0.9.0. It starts and is killed as that of 0.7.0 is.

usage: receipts_user.py NEBIS_PROGRAM write|verify CONFIG [a.b=c ...]
"""
import importlib
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "0.7.0"))
earlier = importlib.import_module("receipts_user")

earlier.SERVICES = {"django": [*earlier.PYTHON, str(HERE / "django_user.py")],
                    "express": [*earlier.NODE, str(HERE / "express_user.cjs")]}
# What each retry gets: the status, and the problem or the body. Each first response also had a cookie.
earlier.ORDERS = {"booked": (201, {"mode": "write"}), "login": (409, "done-not-stored"),
                  "refused": (422, {"mode": "write", "password": "***"})}
earlier.RESPONDING = list(earlier.ORDERS)


class Receipts(earlier.Receipts):
    def verify(self) -> None:
        for service in earlier.SERVICES:
            for order, expected in earlier.ORDERS.items():
                answer = earlier.request(service, order).until_final([self.gateway])
                self.assertEqual((answer.status, answer.problem or answer.body), expected, f"{order} in {service}")
            self.assertCountEqual(earlier.sql(f"SELECT name FROM {service}.entry"), earlier.ORDERS)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], f"Receipts.{earlier.MODE}"])
