#!/usr/bin/env python3
"""Requests with steps whose process is killed, on every store, and what operators see and do."""
import json
import re
import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from admin_support import NEBIS, ROOT, eventually, main
from steps_support import EFFECTS, Checkouts
from stores_support import SEAL, SQLITE, StoresTest

REASON = ("--reason", "checked", "--yes")


class StepsTest(Checkouts, StoresTest):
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
        self.keeps_the_rules_on(config)
        self.lists_standing_effects_on(config)

    def lists_standing_effects_on(self, config: str) -> None:
        self.leave_effects(config, "SO-3001")
        [entry] = eventually(lambda: self.records(config, "--standing", "--operation", "checkout"), "the entry")
        self.assertEqual([one["step"] + one["item"] for one in entry["standing"]["effects"]], EFFECTS[1:])
        self.assertEqual((entry["caller"], entry["key"], entry["fields"], entry["awaits_outcome"]),
                         ("alice", "SO-3001", {"order": "SO-3001"}, False))
        self.nebis("records", "purge", entry["id"], *REASON, "--config", config, code=2, error="records acknowledge")
        self.nebis("records", "acknowledge", entry["id"], *REASON, "--config", config)
        eventually(lambda: not self.records(config, "--standing"), "an empty list")
        self.assertEqual(self.check_out(config, "SO-3001", variant="declined"), ([], "done"))

    def changed(self, config: str, prefix: str, **top: Any) -> str:
        settings = json.loads((self.folder / config).read_text())["nebis"]["idempotent"]
        return self.write_shop(f"{prefix}-{config}", None, **(settings | top))

    def step_of(self, config: str, order: str, name: str) -> dict[str, Any]:
        return next(step for step in self.request_of(config, order)["progress"]["steps"] if step["name"] == name)

    def keeps_the_rules_on(self, config: str) -> None:
        self.assertEqual(self.check_out(config, "SO-2001", "after transfer", variant="card-down"),
                         ([*EFFECTS[:2], "transfer"], "killed"))
        self.check_out(config, "SO-2002", "in charge", variant="card")
        self.stop_request(config, "SO-2003")
        self.assertTrue(self.step_of(config, "SO-2001", "charge")["failure_is_final"])
        self.assertEqual(self.check_out(config, "SO-2001", variant="card"), (["points"], "done"))

        self.assertEqual(self.check_out(config, "SO-2002", variant="card"), ([], "outcome-unknown"))
        settle = ("records", "settle", self.step_of(config, "SO-2002", "charge")["id"], "--happened", *REASON,
                  "--config", config, "--body")
        self.nebis(*settle, "garbled")
        self.assertEqual(self.check_out(config, "SO-2002", variant="card"), ([], "stopped"))
        self.nebis(*settle, "ch_81")
        self.assertEqual(self.check_out(config, "SO-2002", variant="card"), (["points"], "done"))
        self.nebis(*settle, "ch_82", "--again", code=4, error="only while its request is unfinished")

        self.keeps_steps_on(config, "SO-2003")
        [stopped] = eventually(lambda: self.records(config, "--unfinished"), "the stopped request")
        self.assertEqual((stopped["progress"]["has_difference"], stopped["response_status"]), (True, None))
        self.assertEqual(self.step_of(config, "SO-2003", "charge")["difference"], "skipped")
        self.nebis("records", "accept", stopped["id"], *REASON, "--config", config)
        self.assertEqual(self.check_out(config, "SO-2003", variant="transfer"), (["transfer", "points"], "done"))

    def keeps_steps_on(self, config: str, order: str) -> None:
        """For an instance with a retention of ten days, a step with one day left is about to expire."""
        show = ("records", "show", self.step_of(config, order, "reserve")["id"], "--config", config)
        before = self.nebis(*show)["expires"]
        shop = self.serve_shop(self.changed(config, "keeper", record_expire_millis=864_000_000,
                                            scheduler_interval_millis=100, **{"lock-expire-millis": 60_000}))
        eventually(lambda: self.nebis(*show)["expires"] > before, "a later expiry")
        self.assertEqual(shop.communicate(timeout=60)[0], "")


class StepsOnDocumentStores(StepsTest):
    def test_a_killed_request_resumes_on_document_stores(self):
        servers = self.spawn([ROOT / "tools/servers", "up", "--strict", "mongodb-tls", "opensearch"], text=True,
                             stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE)
        started = {name: rest for name, *rest in map(str.split, iter(servers.stdout.readline, "ready\n"))}
        address, _, ca = started["mongodb-tls"]
        urls = {"mongodb.yaml": f"mongodb://{address}/shop?tls=true&tlsCAFile={ca}",
                "opensearch.yaml": f"opensearch://{started['opensearch'][0]}"}
        configs = [self.write_shop(name, {"url": url, "create_schema": True}, limits={"start_timeout_millis": 60_000})
                   for name, url in urls.items()]
        with ThreadPoolExecutor(len(configs)) as pool:
            list(pool.map(self.resumes_on, configs))


class Steps(StepsTest):
    def test_a_killed_request_resumes_on_sql_stores_and_redis(self):
        self.start_servers()
        configs = [self.write_shop("sqlite.yaml", SQLITE), self.write_shop("redis.yaml", self.redis),
                   self.write_shop("postgres.yaml", self.postgres, lock=self.lock, seal=SEAL),
                   self.write_shop("mysql.yaml", self.mysql, store_details="never")]
        with ThreadPoolExecutor(len(configs)) as pool:
            list(pool.map(self.resumes_on, configs))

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
                   error="a step of a request that is not finished")
        self.run_program(NEBIS, "records", "purge", "--operation", "checkout.reserve", "--confirm", "2", "--reason",
                         "tidy", "--config", config)
        self.assertEqual(len(self.records(config, "--operation", "checkout.reserve")), 3)
        self.run_program(NEBIS, "erase", "--caller", "alice", "--delete-keys", *REASON, "--config", config)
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

    def test_a_stopped_request_survives_a_split_a_new_seal_and_a_copy(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE, seal=SEAL)
        self.stop_request(config, "SO-1")
        request = self.request_of(config, "SO-1")
        self.assertIsNone(request["response"])
        self.assertRegex(self.run_program(NEBIS, "records", "list", "--unfinished", "--config", config).stdout,
                         r"checkout +stopped +- ")
        self.nebis("records", "accept", request["id"], "--dry-run", "--config", config, error="a second charge")
        self.nebis("records", "purge", request["id"], "--dry-run", "--config", config, error="with new keys")
        plan = self.nebis("records", "purge", "--status", "unknown", "--dry-run", "--config", config)
        self.assertIn("with new keys", json.dumps(plan))

        seal = {"keys": SEAL["keys"] | {"k2": {"secret": SEAL["keys"]["k1"]["secret"][::-1]}}, "current": "k2"}
        config = self.changed(config, "sealed", seal=seal)
        eventually(lambda: self.run_program(NEBIS, "reseal", "--config", config).returncode == 0, "records at rest")
        self.sql("UPDATE idempotent_record SET expire_time = create_time")
        del seal["keys"]["k1"]
        self.start_servers()
        moved = self.write_shop("moved.yaml", self.postgres | {"archive": False}, seal=seal)
        self.nebis("copy", "--config", config, "--to", moved)
        config = self.changed(moved, "split", operations={"checkout": {"shards": ["idempotent_record", "second"]}})
        split = self.run_program(NEBIS, "split", "--operation", "checkout", "--config", config)
        self.assertEqual(split.returncode, 0, split.stderr)
        self.assertEqual(self.request_of(config, "SO-1")["progress"], request["progress"])
        self.assertEqual(self.check_out(config, "SO-1", variant="card"), (["points"], "done"))

    def test_the_troubleshooting_page_corrects_a_step_and_accepts_a_difference(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE)
        self.check_out(config, "SO-2", "in charge", variant="card")
        self.stop_request(config, "SO-1")
        step = eventually(lambda: self.records(config, "--unsettled"), "the step's lease to end")[0]["id"]
        self.nebis("records", "settle", step, "--did-not-happen", *REASON, "--config", config)
        page = (ROOT / "docs/operate/troubleshoot.md").read_text()
        commands = re.findall("^nebis (records .*_ID .*)", page, re.MULTILINE)
        self.assertEqual(len(commands), 3)
        ids = {"STEP_ID": step, "REQUEST_ID": self.request_of(config, "SO-1")["id"]}
        for command in commands:
            self.nebis(*(ids.get(word, word) for word in shlex.split(command)), "--yes", "--config", config)
        shown = self.nebis("records", "show", step, "--bodies", "--config", config)
        self.assertIn({"name": "Nebis-Refusal-Type", "value": "com.shop.CardRefused"}, shown["response"]["headers"])

    def test_an_operator_triggers_the_callback_for_abandoned_requests(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE, analysis={"interval_millis": 200})
        for order in ("SO-1", "SO-2"):
            self.check_out(config, order, "after charge", variant="card")
        shop = self.serve_shop(config)
        eventually(lambda: [one["has_resolver"] for one in self.records(config, "--unfinished")] == [True, True],
                   "the leases to end")
        self.nebis("records", "ask", self.request_of(config, "SO-1")["id"], *REASON, "--config", config)
        self.nebis("records", "ask", "--operation", "checkout", "--confirm", "1", "--reason", "x", "--config", config)
        self.assertEqual(shop.communicate(timeout=60)[0].split(), ["points", "points"])
        self.assertEqual(self.records(config, "--unfinished"), [])

    def test_a_success_needs_the_word_that_its_rows_are_repaired(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE)
        with ThreadPoolExecutor(3) as pool:
            keys = list(pool.map(lambda order: self.book_without_rows(config, order), ("SO-1", "SO-2", "SO-3")))
        first, second, third = sorted(self.records(config, "--unsettled"), key=lambda record: record["key"])
        self.assertEqual([(one["provider_key"], one["rows_missing"]) for one in (first, second, third)],
                         [(key, True) for key in keys])
        settle = ("records", "settle", "--reason", "checked", "--config", config)
        self.nebis(*settle, first["id"], "--happened", "--yes", code=2, error="a success without its rows")
        self.nebis(*settle, first["id"], "--happened", "--rows-repaired", "--yes")
        self.nebis(*settle, second["id"], "--refused", "--yes")

        many = (*settle, "--operation", "book", "--happened", "--body", "paid")
        plan = self.nebis(*many, "--dry-run", code=4)["plan"]
        self.assertEqual((plan["count"], [row["code"] for row in plan["rows"]]), (0, ["rows-missing"]))
        self.assertEqual(self.nebis(*many, "--rows-repaired", "--confirm", "1")["summary"]["done"], 1)
        self.assertEqual(self.check_out(config, "SO-3", variant="own-rows"), ([], "done"))
        confirmed = [entry["record_id"] for entry in self.nebis("records", "audit", "--config", config)
                     if "rows confirmed" in entry["detail"]]
        self.assertEqual(confirmed, [third["id"], first["id"]])


if __name__ == "__main__":
    main()
