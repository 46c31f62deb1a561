#!/usr/bin/env python3
"""`nebis erase`. The tests search everything that the stores hold for the caller's data."""
import json
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from admin_support import eventually, main
from stores_support import SEAL, SQLITE, StoresTest

# The second name is stored as a digest in the trace id.
CALLERS = ["private@example.com", "auth0|private"]
REDIS_VALUES = """local all = {}
for _, key in ipairs(redis.call('KEYS', '*')) do
    all[#all + 1] = redis.call('TYPE', key).ok == 'zset' and redis.call('ZRANGE', key, 0, -1) or redis.call('GET', key)
end
return all"""


class Erase(StoresTest):
    def setUp(self) -> None:
        super().setUp()
        self.service.handler = lambda connection, request: connection.reply(
            201, {"for": request.target, "padding": "x" * (5000 if "large" in request.target else 0)})

    def erase(self, config: str, caller: str, *flags: str, **expected: Any) -> Any:
        return self.nebis("erase", "--config", config, "--caller", caller, "--tenant", "north", "--reason", "ticket 7",
                          *flags, **expected)

    def sqlite_text(self) -> str:
        tables = self.sql("SELECT name FROM sqlite_master WHERE type = 'table'")
        return str([self.sql(f"SELECT * FROM {table}") for table, in tables])

    def stored_texts(self) -> dict[str, str]:
        everything = "".join(f"SELECT * FROM idempotent_{table};"
                             for table in ("record", "record_archive", "search", "note", "audit"))
        port = {name: address.split(":")[1] for name, address in self.addresses.items()}
        mysql = self.run_program("sh", "-c", 'mariadb "$@" | cat -v', "-", "--no-defaults", "-h127.0.0.1", "-uapp",
                                 "-P" + port["mariadb"], "-papp-secret", "-e", everything, "app")
        redis = self.run_program("redis-cli", "--no-raw", "-a", "admin-secret", "-p", port["redis"], "EVAL",
                                 REDIS_VALUES, "0")
        return {"sqlite": self.sqlite_text(), "postgres": self.psql("SET bytea_output = escape;" + everything),
                "mysql": mysql.stdout, "redis": redis.stdout,
                "files": str([file.read_bytes() for file in (self.folder / "spill").iterdir()])}

    def wait_for_figures(self, config: str, caller: str) -> None:
        for _ in range(2):
            self.send("large", caller)
        eventually(lambda: caller in json.dumps(self.nebis("stats", "--config", config)), "the figures")

    def test_nothing_remains_in_any_store(self) -> None:
        self.start_servers()
        gateways = {}
        for number, store in enumerate([SQLITE, self.postgres, self.mysql, self.redis]):
            config = self.write(f"store{number}", store, lock=self.lock)
            gateways[config, CALLERS[number % 2]] = self.launch("--config", config)
        for (config, caller), self.gateway in gateways.items():
            self.send_unknown("private-lost", caller)
            for key in "private-2", "private-1", "private-1", "private-large":
                self.assertEqual(self.send(key, caller).status, 201)
            self.act(config, "settle", "private-lost", "--did-not-happen")
            self.wait_for_figures(config, "bystander")
        self.psql("INSERT INTO idempotent_record_archive SELECT * FROM idempotent_record")
        # Clean-up leaves a record's search entries and cause.
        self.sql("DELETE FROM idempotent_record WHERE CAST(trace_id AS TEXT) LIKE '%private-lost'")
        for name, text in self.stored_texts().items():
            self.assertIn("private", text, name)

        with ThreadPoolExecutor(4) as pool:
            results = list(pool.map(lambda pair: self.erase(*pair, "--yes", "--delete-keys"), gateways))
        self.assertEqual([(one["deleted"], one["archived"], one["files"]) for one in results],
                         [(3, 0, 1), (4, 4, 1), (4, 0, 1), (4, 0, 1)])
        for (config, _), self.gateway in gateways.items():
            self.wait_for_figures(config, "newcomer")  # the gateway has rewritten its summaries
            self.assertEqual(self.send("large", "bystander").get("Idempotency-Replayed"), "true")
        for name, text in self.stored_texts().items():
            self.assertNotIn("private", text, name)
            self.assertIn("path-large" if name == "files" else "ticket 7", text, name)
        for (_, caller), self.gateway in gateways.items():
            self.assert_fresh(self.send("private-1", caller))

        self.server_command("kill redis")  # without the lock service, the cached response would stay
        self.erase("store0.yaml", CALLERS[0], "--yes", code=6)
        self.assertEqual(self.erase("store0.yaml", CALLERS[0], "--dry-run", "--delete-keys")["deleted"], 1)

    def test_kept_keys_stay_blocked(self) -> None:
        config = self.write("shop", SQLITE, seal=SEAL | {"required": True})
        self.launch("--config", config)
        for caller in CALLERS:
            self.send("large", caller)
            self.send("k1", caller, "south")
            self.send_unknown("open", caller)
        before = self.sql("SELECT * FROM idempotent_record")
        self.erase(config, CALLERS[0], code=4, error="pass --yes")
        self.erase(config, CALLERS[0], "--dry-run", code=4, error="under another tenant: 1")
        self.erase(self.write("keyless", SQLITE), CALLERS[1], "--dry-run", code=4, error="cannot be decrypted")
        self.erase(config, "Ticket", "--yes", code=2, error="the reason names the caller")
        self.erase(config, "-", "--yes", code=2, error="a caller is required")
        self.assertEqual((self.sql("SELECT * FROM idempotent_record"), self.sql("SELECT * FROM idempotent_audit")),
                         (before, []))

        with ThreadPoolExecutor(2) as pool:
            results = [pool.submit(self.erase, config, caller, "--yes", code=4, error="or unknown: 1")
                       for caller in CALLERS]
        self.assertEqual([result.result()["keys_kept"] for result in results], [1, 1])
        self.assertEqual(self.sql("SELECT count(*) FROM idempotent_record WHERE request_body IS NULL"), [(2,)])
        self.assertEqual(list((self.folder / "spill").iterdir()), [])
        for caller in CALLERS:
            self.assertEqual(self.send("large", caller).get("Idempotency-Status"), "done-not-stored")
            self.assertEqual(self.send("k1", caller, "south").json()["for"], "/pay/path-k1")
            self.assert_problem(self.send("open", caller), 409, "outcome-unknown")
        self.assert_runs(6)

    def test_a_live_key_stays_until_the_operator_deletes_it(self) -> None:
        config = self.write("shop", SQLITE)
        self.launch("--config", config)
        self.send("k1", CALLERS[0])
        self.erase(config, CALLERS[0], "--yes", code=4, error="keys that stay until 20")
        self.assertEqual(self.send("k1", CALLERS[0]).get("Idempotency-Status"), "done-not-stored")
        self.assertEqual(self.erase(config, CALLERS[0], "--dry-run", "--keep-keys")["keys_kept"], 1)
        self.assertEqual(self.erase(config, CALLERS[0], "--yes", "--delete-keys")["deleted"], 1)
        self.assert_fresh(self.send("k1", CALLERS[0]))


if __name__ == "__main__":
    main()
