#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kills the service or dtm at each step of an order. It must take effect once, or not at all if it is refused."""
import concurrent.futures
import itertools
import json
import queue
import unittest

from rig import Dtm, Shop, eventually, main

WORKERS = 8
ORDERS = {
    "tcc": lambda shop: {"tcc": [shop.step("stock"), shop.step("wallet")]},
    "refused tcc": lambda shop: {"tcc": [shop.step("stock"), shop.step("wallet", refuse="no funds")]},
    "saga": lambda shop: {"saga": [shop.step("stock"), shop.step("wallet")]},
    "refused saga": lambda shop: {"saga": [shop.step("stock"), shop.step("wallet", refuse="no funds")], "now": 1},
}
COMMITTED = {"tcc": ["stock try", "wallet try", "wallet confirm", "stock confirm"], "saga": ["stock try", "wallet try"]}
UNDONE = (["stock try", "stock cancel"], ["stock try", "wallet try", "wallet cancel", "stock cancel"])


class Kills(unittest.TestCase):
    def setUp(self):
        self.servers = queue.Queue()
        for _ in range(WORKERS):
            dtm = Dtm()
            self.addCleanup(dtm.close)
            self.servers.put(dtm)

    def run_all(self, scene, cases):
        """Runs each case with a dtm that no other uses at that time."""
        def run(case):
            dtm = self.servers.get()
            try:
                scene(dtm, *case)
            finally:
                self.servers.put(dtm)
        with concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
            for case, future in [(case, pool.submit(run, case)) for case in cases]:
                with self.subTest(case=case):
                    future.result()
        print(len(cases), "cases")

    def check(self, shop, kind):
        order = ORDERS[kind](shop)
        reply = shop.final(order)

        def finished():
            if shop.process.poll() is not None:
                shop.start()
            return all(shop.dtm.status(gid) in ("succeed", "failed") or gid not in shop.effects()
                       for gid in shop.gids + ["saga-" + gid for gid in shop.gids])
        eventually(finished, "dtm to finish its transactions")
        effects = shop.effects()
        self.assertEqual(reply.status, 201 if kind in COMMITTED else 422, reply)
        if kind in COMMITTED:
            gid = ("saga-" if kind == "saga" else "") + json.loads(reply.body)["gid"]
            self.assertEqual(effects.pop(gid), COMMITTED[kind])
        for phases in effects.values():
            self.assertIn(phases, UNDONE)
        self.assertEqual(shop.final(order)[:2], reply[:2])


class AtEachCall(Kills):
    def scene(self, dtm, kind, victim, fatal_call, after):
        with Shop(dtm, lease=1000, **{"transaction-timeout-millis": 20_000}) as shop:
            numbers = itertools.count(1)

            def intercept(_, forward):
                if next(numbers) != fatal_call:
                    return forward()
                if after:
                    forward()
                if victim == "service":
                    shop.kill()
                else:
                    dtm.command("kill", "start")
                return None
            shop.intercept = intercept
            self.check(shop, kind)
            self.assertGreaterEqual(len(shop.calls), fatal_call)

    def test_service_and_dtm(self):
        cases = []
        for kind, order in ORDERS.items():
            with Shop(self.servers.queue[0]) as shop:
                shop.final(order(shop))
            # A query changes nothing, so a kill after it equals one before it.
            cases += [(kind, victim, number, after) for number, call in enumerate(shop.calls, 1)
                      for victim in ("service", "dtm") for after in (False, True)
                      if call != "query" and (kind in COMMITTED or call in ("abort", "submit"))]
        self.run_all(self.scene, cases)


class AtEachFailpoint(Kills):
    """The service dies inside the engine: in the order's steps, and in those of each try, confirm and cancel."""

    def scene(self, dtm, kind, point):
        with Shop(dtm, lease=1000, fatal_point=point, **{"transaction-timeout-millis": 20_000}) as shop:
            first = shop.process
            self.check(shop, kind)
            self.deaths[kind, point] = first.poll() is not None

    def test_service(self):
        self.deaths = {}
        last = 45
        self.run_all(self.scene, [(kind, point) for kind in ORDERS for point in range(1, last + 1)])
        print(sum(self.deaths.values()), "deaths")
        for kind in ORDERS:
            self.assertTrue(self.deaths[kind, 10])
            self.assertFalse(self.deaths[kind, last], "the order has further failpoints; raise `last`")


if __name__ == "__main__":
    main()
