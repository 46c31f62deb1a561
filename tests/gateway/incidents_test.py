#!/usr/bin/env python3
"""The runbooks for a crash and for a bad release, with `nebis records` beside a real gateway."""
import json
import os
import pty
import selectors
import subprocess
import uuid
from concurrent.futures import ThreadPoolExecutor

from support import ENVIRONMENT, HERE, NEBIS, GatewayTest, eventually, main, order, route

REASON = ("--reason", "incident")


def payment(number):
    return order(str(uuid.uuid5(uuid.NAMESPACE_OID, str(number))), json.dumps({"order": f"SO-{number}"}).encode())


class Incidents(GatewayTest):
    def start_shop(self, top=None, **pay):
        self.start(store="sqlite", top={"local_cache_millis": 300, **(top or {})},
                   routes={"pay": route(business_fields={"order": "#body.order"}, **pay)})

    def records(self, *arguments, code=0):
        result = subprocess.run([NEBIS, "records", *arguments], cwd=self.folder, env=ENVIRONMENT, text=True,
                                stdin=subprocess.DEVNULL, capture_output=True, check=False)
        self.assertEqual(result.returncode, code, result.stdout[:3000] + result.stderr)
        return result

    def json(self, *arguments, code=0):
        return json.loads(self.records(*arguments, "-o", "json", code=code).stdout)

    def pay(self, numbers):
        def send(number):
            def attempt():
                response = self.gateway.exchange(payment(number))
                return None if response.status == 503 or response.problem == "in-progress" else response
            return eventually(attempt, "a final response")
        with ThreadPoolExecutor(16) as pool:
            return list(pool.map(send, numbers))

    def crash_during(self, count):
        """Kills the gateway while the service has the payments, and waits until their leases have ended."""
        arrived = set()
        self.service.handler = lambda _, message: arrived.add(message.json()["order"])

        def deliver(number):
            """Returns False if a busy gateway has refused the payment."""
            with self.gateway.connect() as connection, selectors.PollSelector() as response:
                response.register(connection.send(payment(number)).socket, selectors.EVENT_READ)
                eventually(lambda: f"SO-{number}" in arrived or response.select(0), "the service or a refusal")
            return f"SO-{number}" in arrived
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda number: eventually(lambda: deliver(number), "the payment"), range(count)))
        self.gateway.kill()
        self.service.handler = self.service.create
        eventually(lambda: self.json("settle", "--all", "--happened", "--dry-run")["plan"]["count"] == count,
                   "the leases to end")
        self.launch("--config", "nebis.yaml")

    def test_500_payments_are_settled_from_a_bank_statement(self):
        self.start_shop(lock_expire_millis=2000)
        self.crash_during(500)
        states = ["PAID"] * 470 + ["DECLINED"] * 10 + ["VOID"] * 20
        rows = [f"{n};SO-{n};{n},50;ch_{n};{state}" for n, state in enumerate(states)]
        lines = ["Statement, January", "", "No.;Reference;Amount;Charge;State", *rows, ";;;;", rows[0],
                 "501;OTHER-1;9,00;ch_x;PAID", "Total;;125009,50"]
        (self.folder / "bank.csv").write_bytes("\r\n".join(lines).encode("utf-8-sig"))
        settle = ("settle", "--from", "bank.csv", "--outcome-column", "State",
                  "--map", "PAID=happened,DECLINED=refused,VOID=did-not-happen", "--status", "201",
                  "--body", '{"order": "{{order}}", "charge": "{{Charge}}", "amount": {{Amount}}}',
                  "-H", "Location: /charges/{{Charge}}", "--refused-status", "402",
                  "--refused-body", "{{order}} was declined", *REASON)

        self.assertIn("--confirm 500", self.records(*settle, "--dry-run").stderr)
        self.assertIn("Settled 500 of 500 records", self.records(*settle, "--confirm", "500").stdout)

        for n, (state, retry) in enumerate(zip(states, self.pay(range(500)), strict=True)):
            if state == "PAID":
                self.assertEqual((retry.status, retry.get("Location"), retry.json()),
                                 (201, f"/charges/ch_{n}", {"order": f"SO-{n}", "charge": f"ch_{n}", "amount": n + .5}))
            elif state == "DECLINED":
                self.assertEqual((retry.status, retry.json()["detail"]), (402, f"SO-{n} was declined"))
            else:
                self.assert_fresh(retry)
        self.assert_runs(520)
        repeated = self.json(*settle, "--yes")["plan"]
        self.assertEqual((repeated["count"], repeated["unchanged"], repeated["unmatched"]), (0, 501, 2))
        self.assertEqual([entry["result"] for entry in self.json("audit", "--limit", "1000")], ["done"] * 500)

    def test_a_bad_release_is_purged_with_one_wait(self):
        servers = self.spawn([HERE.parents[1] / "tools/servers", "up", "--strict", "postgres", "redis"], text=True,
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        address = dict(line.split()[:2] for line in iter(servers.stdout.readline, "ready\n"))
        source = {"url": f"postgres://app:app-secret@{address['postgres']}/postgres", "create_schema": True}
        lock = {"url": f"redis://nebis-lock:lock-secret@{address['redis']}"}
        self.start_shop({"datasources": {"primary": source}, "lock": lock})
        good = self.pay(range(10))
        self.answer(500, {"error": "bug"})
        self.pay(range(10, 260))
        self.service.handler = self.service.create
        self.assertEqual({retry.status for retry in self.pay(range(10, 260))}, {500})

        purge = ("purge", "--operation", "pay", "--response-status", "5xx", "--since", "1h", *REASON)
        self.assertIn("--confirm 250", self.records(*purge, code=4).stderr)
        self.records(*purge, "--confirm", "249", "--yes", code=4)
        self.assertEqual(self.records(*purge, "--confirm", "250").stderr.count("waiting"), 1)

        for retry in self.pay(range(10, 259)):
            self.assert_fresh(retry)
        self.answer(500, {"error": "after the charge"})
        self.pay([259])
        self.assertIn("ran again after 'purge'", self.records(*purge, "--yes", code=4).stdout)
        for retry, first in zip(self.pay(range(260)), good, strict=False):
            self.assert_replay(retry, first)
        self.assert_runs(510)
        self.assertIn("Purged 1 of 1 record.", self.records(*purge, "--again", "--yes").stdout)

    def test_records_of_a_killed_gateway_need_no_recovery(self):
        resolver = self.serve(lambda connection, message: connection.reply(
            200, {"outcome": "happened", "status": 201, "body": message.json()["path"]}))
        self.start_shop({"scheduler_enabled": False}, lock_expire_millis=1000, resolver_url=resolver.url)
        self.crash_during(4)
        [record] = self.json("list", "--field", "order=SO-0")
        (self.folder / "paid.json").write_bytes('{"paid": true}'.encode("utf-8-sig"))
        self.records("settle", record["id"], "--happened", "--body-file", "paid.json", "--yes", *REASON)
        self.records("purge", record["id"], "--version", str(record["version"]), "--yes", *REASON, code=4)
        self.records("purge", "--status", "unknown", record["id"], "--yes", *REASON, code=4)
        ask = ("ask", "--all", "--yes", *REASON)
        eventually(lambda: self.run_program(NEBIS, "records", *ask).returncode == 0, "the resolver to be announced")
        self.assertEqual(resolver.runs, 3)
        first, *others = self.pay(range(4))
        self.assertEqual((first.body, first.get("Content-Type")), (b'{"paid": true}', "application/json"))
        self.assertEqual([retry.body for retry in others], [b"/orders"] * 3)

    def test_running_requests_and_unclear_commands_change_nothing(self):
        self.start_shop(lock_expire_millis=50000)
        gate = self.hold()
        connection = self.begin()
        [record] = self.json("list")
        settle = ("settle", "--did-not-happen", "--yes", *REASON)
        self.assertRegex(self.records(*settle, record["id"], code=4).stderr, r"try again in \d+ s")
        self.assertEqual(self.json(*settle, "--all")["plan"]["count"], 0)
        self.records("purge", "--operation", "pay", "--yes", *REASON, code=4)
        for unclear in ((), ("--operation", "payy"), (record["id"], "--all"), ("--all", "--match", "key"), ("",)):
            self.records(*settle, *unclear, code=2)
        self.assertNotEqual(self.run_program(NEBIS, "records", *settle, "--since", "1h", "--from", "").returncode, 0)
        (self.folder / "odd.csv").write_text("a\x1b[2J,b\n1,2\n")
        self.assertIn("a\\u001b[2J", self.records(*settle, "--from", "odd.csv", code=2).stderr)
        gate.set()
        self.assert_replay(self.settled(), connection.response())

    def test_a_terminal_asks_for_the_count(self):
        self.start_shop()
        self.pay(range(3))
        ids = [record["id"] for record in self.json("list")]
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        for answer, code, left in ((b"y\n", 4, 3), (b"2\n", 0, 1)):
            os.write(keyboard, answer)
            asking = self.spawn([NEBIS, "records", "purge", *ids[:2], *REASON], stdin=terminal,
                                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            self.assertEqual((asking.wait(), len(self.json("list"))), (code, left))


if __name__ == "__main__":
    main()
