#!/usr/bin/env python3
"""Settling stored server errors on real stores, behind a lock service that caches them."""
from admin_support import NEBIS, eventually, main
from stores_support import SEAL, SQLITE, StoresTest

PAID = ("--happened", "--status", "201", "--body", "paid", "--reason", "ledger", "--yes")


class ServerErrors(StoresTest):
    def test_on_each_store(self) -> None:
        self.start_servers()
        for number, store in enumerate([SQLITE, self.mysql, self.redis, self.postgres]):
            config = self.write(f"store{number}", store, lock=self.lock, seal=SEAL, local_cache_millis=300)
            self.launch("--config", config)
            self.check_settling_errors(config)
            self.assertEqual(list((self.folder / "spill").iterdir()), [])
        self.check_lock_service_outage(config)
        self.check_statement_after_clean_up(config)

    def check_lock_service_outage(self, config: str) -> None:
        self.send_failing("order-1")
        (self.folder / "bank.csv").write_text("key\norder-1\n")
        command = ("records", "settle", "--from", "bank.csv", "--match", "key", *PAID, "--config", config)
        self.server_command("kill redis")
        self.assertEqual(self.nebis(*command, code=6)["summary"]["done"], 0)
        self.server_command("start redis")
        self.assertEqual(self.nebis(*command)["summary"]["done"], 1)
        eventually(lambda: self.send("order-1").body == b"paid", "the gateway to reconnect")

    def check_statement_after_clean_up(self, config: str) -> None:
        self.psql("DELETE FROM idempotent_record")
        self.send("order-2")
        self.send_failing("order-3")
        self.send("order-4")
        self.psql("WITH old AS (DELETE FROM idempotent_record WHERE trace_id NOT LIKE '%order-3' RETURNING *) "
                  "INSERT INTO idempotent_record_archive SELECT * FROM old")
        command = ("records", "settle", "--from", "bank.csv", "--match", "key", *PAID, "--response-status", "5xx",
                   "--free-unmentioned", "--since", "60d", "--until", "2200-01-01", "--booking-delay", "0s",
                   "--dry-run", "--config", config)
        (self.folder / "bank.csv").write_text("key\norder-4\n")
        self.assertEqual(self.nebis(*command, code=4)["plan"]["balance"]["holds"][0]["code"], "missing-payments")
        (self.folder / "bank.csv").write_text("key\norder-2\norder-4\n")
        self.assertEqual(self.nebis(*command, code=0)["plan"]["to_free"], 1)

    def test_only_the_first_sender_gets_the_new_response(self) -> None:
        self.start_admin(pay={"caller": "credential-bound"})
        ada, eve = {"X-Token": "ada"}, {"X-Token": "eve"}
        self.answer(500)
        self.pay("order-1", headers=ada)
        self.assert_problem(self.pay("order-1", headers=eve), 409, "other-credential")
        for command in "doctor", "stats":
            self.assertIn("1 stored server error", self.run_program(NEBIS, command, "--config", "nebis.yaml").stdout)
        self.sql("UPDATE idempotent_record SET request_body = x''")  # the claim of an older release names no sender
        [record] = self.api.read("records")["records"]
        paid = {"outcome": "happened", "status": 201, "body": "paid"}
        self.assertIn(b"`corrects`", self.api.act(record, "settle", **paid).body)
        self.assertEqual(self.api.act(record, "settle", corrects="success", **paid).status, 200)
        self.assertEqual(self.pay("order-1", headers=ada).body, b"paid")
        self.assert_problem(self.pay("order-1", headers=eve), 409, "other-credential")
        self.assert_runs(1)


if __name__ == "__main__":
    main()
