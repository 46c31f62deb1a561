#!/usr/bin/env python3
"""Requests with steps whose process is killed, on every store, and what operators see and do."""
import subprocess
from concurrent.futures import ThreadPoolExecutor

from admin_support import NEBIS, ROOT, eventually, main
from steps_support import EFFECTS, Checkouts
from stores_support import SEAL, SQLITE, StoresTest

REASON = ("--reason", "checked", "--yes")


class Steps(Checkouts, StoresTest):
    def records(self, config, *flags):
        return self.nebis("records", "list", "--config", config, *flags)

    def request_of(self, config, order):
        [listed] = self.records(config, "--operation", "checkout", "--field", f"order={order}")
        return self.nebis("records", "show", listed["id"], "--config", config)

    def states(self, config, order):
        steps = self.request_of(config, order)["progress"]["steps"]
        return {step["name"] + step["item"]: step["status"] for step in steps}

    def resumes_on(self, config):
        self.assertEqual(self.check_out(config, "SO-1001", "after charge"), (EFFECTS[:3], "killed"))
        self.assertEqual(self.check_out(config, "SO-1002", "in charge"), (EFFECTS[:3], "killed"))
        self.assertEqual(self.check_out(config, "SO-1001"), (["points"], "done"))
        self.assertEqual(self.check_out(config, "SO-1002"), ([], "outcome-unknown"))
        eventually(lambda: self.states(config, "SO-1002") == {
            "reserve-tea": "success", "reserve-cake": "success", "charge": "unknown", "points": None}, "the steps")
        [step] = eventually(lambda: self.records(config, "--unsettled"), "the unknown step")
        self.assertEqual((step["operation"], step["caller"], step["fields"]),
                         ("checkout.charge", "alice", {"order": "SO-1002"}))
        self.assertEqual([record["id"] for record in self.records(config, "--unfinished")], [step["parent"]["id"]])
        settle = ("records", "settle", step["id"], "--happened", *REASON, "--config", config)
        self.nebis(*settle, code=2, error="a step needs its value")
        self.nebis(*settle, "--body", "null")
        self.assertEqual(self.check_out(config, "SO-1002"), (["points"], "done"))
        self.assertEqual(self.check_out(config, "SO-1002"), ([], "done"))

    def test_a_killed_request_resumes_on_sql_stores_and_redis(self):
        self.start_servers()
        configs = [self.write_shop("sqlite.yaml", SQLITE), self.write_shop("redis.yaml", self.redis),
                   self.write_shop("postgres.yaml", self.postgres, lock=self.lock, seal=SEAL),
                   self.write_shop("mysql.yaml", self.mysql, store_details="never")]
        with ThreadPoolExecutor(len(configs)) as pool:
            list(pool.map(self.resumes_on, configs))

    def test_a_killed_request_resumes_on_document_stores(self):
        servers = self.spawn([ROOT / "tools/servers", "up", "mongodb-tls", "opensearch"], text=True,
                             stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE)
        started = {name: rest for name, *rest in map(str.split, iter(servers.stdout.readline, "ready\n"))}
        address, _, ca = started["mongodb-tls"]
        for url in (f"mongodb://{address}/shop?tls=true&tlsCAFile={ca}", f"opensearch://{started['opensearch'][0]}"):
            self.resumes_on(self.write_shop("documents.yaml", {"url": url, "create_schema": True}))

    def test_operators_keep_a_request_and_its_steps_consistent(self):
        config = self.write_shop("old.yaml", SQLITE)
        self.check_out(config, "SO-1000")
        self.check_out(config, "SO-1001", "in charge")
        self.check_out(config, "SO-1002", "after reserve", caller="bob")
        self.assertEqual(self.check_out(config, "SO-1001"), ([], "outcome-unknown"))
        request = self.request_of(config, "SO-1001")
        shown = self.run_program(NEBIS, "records", "show", request["id"], "--config", config).stdout
        self.assertRegex(shown, r"(?s)status +unfinished.*reserve\[-tea\] +success.*charge +unknown.*points +no record")
        [table] = self.nebis("doctor", "--config", config)["tables"]
        self.assertEqual((table["unknown"], table["unfinished"] > 0), (1, True))

        self.nebis("records", "settle", request["id"], "--did-not-happen", *REASON, "--config", config, code=2,
                   error="the finished ones would run again")
        self.nebis("records", "purge", request["progress"]["steps"][0]["id"], *REASON, "--config", config, code=2,
                   error="a finished step of a request that is not finished")
        self.run_program(NEBIS, "records", "purge", "--operation", "checkout.reserve", "--confirm", "2", "--reason",
                         "tidy", "--config", config)
        self.assertEqual(len(self.records(config, "--operation", "checkout.reserve")), 3)
        self.run_program(NEBIS, "erase", "--caller", "alice", *REASON, "--config", config)
        self.assertEqual({record["fields"]["order"] for record in self.records(config, "--caller", "alice")},
                         {"SO-1001"})

        moved = self.write_shop("new.yaml", SQLITE | {"path": "new.db"})
        eventually(lambda: len(self.records(config, "--unfinished")) == 2, "the leases to end")
        self.run_program(NEBIS, "drain", "--config", config)
        self.nebis("copy", "--config", config, "--to", moved)
        (self.folder / "bank.csv").write_text("order,state\nSO-1001,paid\n")
        self.nebis("records", "settle", "--from", "bank.csv", "--operation", "checkout.charge", "--match", "order",
                   "--happened", "--body", "{{state}}", "--confirm", "1", "--reason", "bank", "--config", moved)
        self.assertEqual(self.check_out(moved, "SO-1001"), (["points"], "done"))
        self.assertEqual(self.check_out(moved, "SO-1002", caller="bob"), (EFFECTS[1:], "done"))


if __name__ == "__main__":
    main()
