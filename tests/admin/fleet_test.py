#!/usr/bin/env python3
"""The admin API of two gateways that share PostgreSQL and Redis."""
import select
import subprocess

from admin_support import ROOT, AdminTest, eventually, main


class Fleet(AdminTest):
    def setUp(self):
        super().setUp()
        self.servers = self.spawn([ROOT / "tools/servers", "up", "--strict", "postgres", "redis"], text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        addresses = {}
        while (line := self.servers.stdout.readline()) != "ready\n":
            name, addresses[name], _ = line.split()
        top = {"datasources": {"primary": {"url": f"postgres://app:app-secret@{addresses['postgres']}/postgres",
                                           "create_schema": True}},
               "lock": {"url": f"redis://nebis-lock:lock-secret@{addresses['redis']}"}}
        self.first_api, self.first = self.start_admin(top=top), self.gateway
        self.second_api, self.second = self.start_admin(top=top), self.gateway

    def command(self, line):
        print(line, file=self.servers.stdin, flush=True)
        self.assertRegex(self.servers.stdout.readline(), "^ok ")

    def test_fleet(self):
        self.settle_on_one_gateway_and_retry_on_the_other()
        self.probes_answer_while_the_store_hangs()

    def settle_on_one_gateway_and_retry_on_the_other(self):
        self.gateway = self.first
        record = self.unknown("pay-1", api=self.second_api)
        self.assert_problem(self.pay("pay-1"), 409, "outcome-unknown")
        self.assert_result(self.second_api.act(record, "settle", outcome="happened", status=201, body="paid"))
        self.assert_refused(self.first_api.act(record, "settle", outcome="did-not-happen"), 409, "stale")
        self.assertEqual(self.pay("pay-1").body, b"paid")

        # The purge must also remove the response that Redis has.
        self.assert_fresh(self.pay("pay-2"))
        self.gateway = self.second
        self.assertEqual(self.pay("pay-2").get("Idempotency-Replayed"), "true")
        api = self.start_dashboard("--config", "nebis.yaml")
        self.assert_result(api.act(api.find("pay-2"), "purge", status="success"))
        eventually(lambda: api.read("stats")["totals"]["requests"] == 5, "the figures of both gateways")
        eventually(lambda: self.pay("pay-2").json() == {"run": 3}, "the purged key to run again")
        self.assertEqual([entry["action"] for entry in self.first_api.read("audit")["entries"]],
                         ["purge", "did-not-happen", "happened"])
        self.assertEqual({(one["kind"], one["available"]) for one in api.read("status")["backends"]},
                         {("store", True), ("lock", True)})

    def probes_answer_while_the_store_hangs(self):
        self.command("pause postgres")
        # On a slow machine, the requests may time out before the probes are sent.
        eventually(self.probes_overtake_waiting_requests, "the probes to overtake the API's requests")
        self.assertIn(False, [one["available"] for one in self.api.read("status")["backends"]])
        self.command("resume postgres")
        eventually(lambda: self.api.get("records").status == 200, "the API to recover")

    def probes_overtake_waiting_requests(self):
        """Returns whether all requests that the API takes at one time were still waiting after the probes."""
        sent = [self.enterContext(self.api.begin("GET", "/api/v1/records")) for _ in range(100)]

        def waiting():
            return len(sent) - len(select.select([connection.socket for connection in sent], [], [], 0)[0])
        eventually(lambda: waiting() <= 32, "the requests above the limit to be refused")
        for path, statuses in (("/livez", [200]), ("/metrics", [200]), ("/healthz", [200, 503])):
            self.assertIn(self.api.send("GET", path).status, statuses)
        overtaken = waiting()
        responses = [connection.response() for connection in sent]
        for response in responses:
            self.assert_refused(response, 503, "unavailable")
        return overtaken == 32 and sum(b"too many requests" in response.body for response in responses) == 68


if __name__ == "__main__":
    main()
