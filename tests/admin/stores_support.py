"""Gateways on each kind of store, for the tests that move, back up and erase records."""
import contextlib
import json
import sqlite3
import subprocess
from typing import Any

from admin_support import NEBIS, ROOT, AdminTest, eventually

Settings = dict[str, Any]
SQLITE: Settings = {"driver": "sqlite", "path": "records.db", "create_schema": True}
SEAL: Settings = {"keys": {"k1": {"secret": "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGH"}}}


class StoresTest(AdminTest):
    def start_servers(self) -> None:
        """Sets the data sources `postgres`, `mysql` and `redis`. Redis has only the documented rights."""
        self.servers = self.spawn([ROOT / "tools/servers", "up", "--strict", "postgres", "mariadb", "redis"], text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addresses: dict[str, str] = {}
        while (line := self.servers.stdout.readline()) != "ready\n":
            name, self.addresses[name], _ = line.split()
        sql = {"create_schema": True, "archive": True}
        self.postgres = {"url": f"postgres://app:app-secret@{self.addresses['postgres']}/postgres", **sql}
        self.mysql = {"url": f"mysql://app:app-secret@{self.addresses['mariadb']}/app", **sql}
        redis = {"driver": "redis", "address": self.addresses["redis"]}
        self.redis = redis | {"username": "nebis-store", "password": "store-secret"}
        self.lock = redis | {"username": "nebis-lock", "password": "lock-secret"}

    def server_command(self, line: str) -> None:
        print(line, file=self.servers.stdin, flush=True)
        self.assertRegex(self.servers.stdout.readline(), "^ok ")

    def write(self, name: str, store: Settings, **top: Any) -> str:
        """Writes a gateway's configuration, and returns the name of the file."""
        (self.folder / "spill").mkdir(exist_ok=True)
        self.configure({"service": "shop", "datasources": {"primary": store},
                        "analysis": {"interval_millis": 200}, "spill": {"folder": "spill"}, **top},
                       trusted_proxies=["127.0.0.1"], drain_notice_millis=0,
                       callers={"users": {"type": "trusted-header", "tenant_header": "X-Org"}},
                       routes={"pay": {"paths": "/pay/{id}", "caller": "users", "store_request": True,
                                       "max_response_bytes": 2000, "max_spilled_bytes": 100_000,
                                       "budget_millis": 9000}})
        return (self.folder / "nebis.yaml").rename(self.folder / f"{name}.yaml").name

    def send(self, key: str, user: str = "user-1", tenant: str = "north") -> Any:
        """Returns once the response is in the store, so that a command may read it there."""
        def post() -> Any:
            return self.post(key, json.dumps({"note": f"body-{key}"}).encode(), target=f"/pay/path-{key}",
                             headers={"X-Forwarded-User": user, "X-Org": tenant})

        response = post()
        if response.status == 201 and response.get("Idempotency-Status") == "not-recorded":
            eventually(lambda: post().get("Idempotency-Replayed"), "the gateway to store its response")
        return response

    def send_unknown(self, key: str, user: str = "user-1") -> None:
        handler, self.service.handler = self.service.handler, lambda connection, _: connection.close()
        self.assertEqual(self.send(key, user).status, 502)
        self.service.handler = handler

    def send_failing(self, key: str, size: int = 10) -> None:
        """Stores a 500, and replays it so that the caches have it."""
        handler = self.service.handler
        self.answer(500, {"trace": "x" * size})
        self.assert_fresh(self.send(key), 500)
        self.service.handler = handler
        self.assertEqual(self.send(key).status, 500)

    def check_settling_errors(self, config: str) -> None:
        """Counts two stored server errors, and settles one by its id and one by a filter."""
        self.send_failing("committed", size=5000)
        self.send_failing("rolled-back")
        eventually(lambda: self.nebis("doctor", "--config", config)["tables"][0]["server_errors"] == 2, "the count")
        self.assertEqual(self.nebis("stats", "--config", config)["server_errors"], {"records": 2, "complete": True})
        self.act(config, "settle", "committed", "--happened", "--status", "201", "--body", "paid")
        retry = self.send("committed")
        self.assertEqual((retry.status, retry.body), (201, b"paid"))
        self.nebis("records", "settle", "--response-status", "5xx", "--did-not-happen", "--confirm", "1",
                   "--reason", "checked", "--config", config)
        self.assert_fresh(self.send("rolled-back"))

    def nebis(self, *arguments: str, code: int = 0, error: str = "") -> Any:
        """Checks the exit code and the message, and returns the JSON output."""
        result = subprocess.run([NEBIS, *arguments, "-o", "json"], cwd=self.folder, stdin=subprocess.DEVNULL,
                                capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        self.assertIn(error, result.stderr)
        return json.loads(result.stdout or "null")

    def act(self, config: str, action: str, key: str, *flags: str) -> None:
        record = self.nebis("records", "show", key, "--config", config)
        self.nebis("records", action, record["id"], *flags, "--reason", "checked", "--yes", "--config", config)

    def sql(self, statement: str, file: str = "records.db") -> list[Any]:
        with contextlib.closing(sqlite3.connect(self.folder / file, timeout=30, isolation_level=None)) as database:
            return database.execute(statement).fetchall()

    def psql(self, statement: str) -> str:
        result = self.run_program("psql", "-XAtc", statement, self.postgres["url"])
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def multiply(self, count: int) -> None:
        """Adds copies of the first record in the SQLite file, under other keys."""
        self.sql(f"""WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})
            INSERT INTO idempotent_record SELECT CAST(trace_id || '-' || i AS BLOB), biz_type, status, version, owner,
                attempts, request_hash, lease_expire_time, expire_time + i, create_time, update_time, instance,
                outcome_ref, request_body, response_body FROM n, (SELECT * FROM idempotent_record LIMIT 1)""")
