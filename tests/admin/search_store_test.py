#!/usr/bin/env python3
"""The gateway and the commands on OpenSearch: an ordinary day, outages, TLS and login, and a failover."""
import collections
import contextlib
import http.client
import itertools
import json
import re
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from admin_support import NEBIS, ROOT, Client, basic, main
from pki import Certificate
from stores_support import SEAL, SQLITE, StoresTest

PASSWORD = "planted-4711"


def wait_for(condition: Callable[[], Any], what: str) -> Any:
    """Allows for a JVM that has just started."""
    deadline = time.monotonic() + 240
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.1)
    return result


def rest(address: str, method: str, target: str, body: bytes | None = None) -> tuple[int, bytes]:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=200)) as link:
        link.request(method, target, body, {"Content-Type": "application/json"})
        response = link.getresponse()
        return response.status, response.read()


class SearchTest(StoresTest):
    def start_nodes(self, kind: str) -> None:
        self.servers = self.spawn([ROOT / "tools/servers", "up", "--strict", kind], text=True, stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE)
        self.addresses = dict(line.split()[:2] for line in iter(self.servers.stdout.readline, "ready\n"))
        self.address = next(iter(self.addresses.values()))

    def use(self, **store: Any) -> str:
        """Without a lock service or cache, so that the store gives every answer."""
        return self.write("search", store, seal=SEAL, lock={"driver": "none"}, local_cache_millis=0,
                          limits={"start_timeout_millis": 120_000})

    def served(self, key: str) -> Any:
        return wait_for(lambda: (response := self.send(key)).status == 201 and response, f"a response for {key}")


class OneNode(SearchTest):
    def test_life_of_a_store(self) -> None:
        self.start_nodes("opensearch")
        self.assertEqual(rest(self.address, "PUT", "/_cluster/settings",
                              b'{"persistent": {"search.allow_expensive_queries": false}}')[0], 200)
        self.config = self.use(url=f"opensearch://{self.address}")
        self.move_in()
        self.operate()
        self.check_settling_errors(self.config)
        self.survive_outages()
        self.move_out()
        self.log_in_through_a_proxy()

    def move_in(self) -> None:
        old = self.write("old", SQLITE, seal=SEAL)
        self.launch("--config", old)
        self.first = self.assert_fresh(self.send("first"))
        self.gateway.stop()
        self.nebis("migrate", "status", "--config", self.config, code=3)
        self.nebis("migrate", "up", "--config", self.config)
        self.nebis("migrate", "status", "--config", self.config)
        self.assertIn("no active replica", json.dumps(self.nebis("doctor", "--config", self.config)))
        self.nebis("copy", "--config", old, "--to", self.config)
        self.launch("--config", self.config)
        self.assert_replay(self.send("first"), self.first)

    def operate(self) -> None:
        self.assert_fresh(self.send("first", user="user-2"))
        self.send_unknown("lost")
        api = Client.with_token(int(re.findall(r"admin on http://\S+:(\d+)", self.gateway.log())[0]))
        [record] = api.read("records?status=unknown")["records"]
        self.assertEqual(api.find("lost")["id"], record["id"])
        self.assertIn("/pay/path-lost", json.dumps(record))
        self.act(self.config, "settle", "lost", "--did-not-happen")
        self.assert_fresh(self.send("lost"))
        self.assertIn("did-not-happen", json.dumps(api.read("audit")))
        wait_for(lambda: self.nebis("stats", "--config", self.config)["totals"]["replays"], "the figures")
        erased = self.nebis("erase", "--caller", "user-2", "--tenant", "north", "--reason", "asked", "--yes",
                            "--delete-keys", "--config", self.config)
        self.assertEqual((erased["deleted"], erased["warnings"]), (1, []))
        self.assert_fresh(self.send("first", user="user-2"))

    def survive_outages(self) -> None:
        for begin, end in ("pause", "resume"), ("kill", "start"):
            before, runs = self.served(f"before-{begin}"), self.service.runs
            self.server_command(f"{begin} opensearch")
            self.assertEqual(self.send(begin).status, 503)
            self.assert_runs(runs)
            self.server_command(f"{end} opensearch")
            self.assert_replay(self.served(f"before-{begin}"), before)
            self.served(begin)
            self.assert_runs(runs + 1)

    def move_out(self) -> None:
        last = self.served("last")
        self.gateway.stop()
        new = self.write("new", SQLITE | {"path": "new.db"}, seal=SEAL)
        settings = "/nebis-idempotent_record-v1/_settings"
        rest(self.address, "PUT", settings, b'{"index.blocks.write": true}')
        blocked = self.run_program(NEBIS, "copy", "--config", self.config, "--to", new,
                                   "--set", "limits.start-timeout-millis=3000")
        self.assertIn("the index accepts no writes", blocked.stderr)
        rest(self.address, "PUT", settings, b'{"index.blocks.write": false}')
        self.nebis("copy", "--config", self.config, "--to", new)
        self.launch("--config", new)
        self.assert_replay(self.send("last"), last)
        self.gateway.stop()

    def log_in_through_a_proxy(self) -> None:
        def forward(connection: Any, message: Any) -> None:
            if message.get("Authorization") != basic("shop", PASSWORD)["Authorization"]:
                connection.reply(401)
                return
            status, body = rest(self.address, message.method, message.target.removeprefix("/es"), message.body or None)
            connection.reply(status, body=body)

        def doctor(expected: str, **store: Any) -> None:
            result = self.run_program(NEBIS, "doctor", "--config", self.use(driver="opensearch", **store))
            self.assertIn(expected, result.stdout + result.stderr)
            self.assertNotIn(PASSWORD, result.stdout + result.stderr)

        authority = Certificate(self.folder, "authority")
        proxy = self.serve(forward, tls=Certificate(self.folder, "proxy", authority).server_context())
        url, trust = f"https://shop:{PASSWORD}@127.0.0.1:{proxy.port}/es", {"tls_ca_file": authority.file}
        (self.folder / "password").write_text(PASSWORD + "\n")
        doctor("set `tls-ca-file`", url=url)
        doctor("failed verification", url=url, tls_server_name="other.invalid", **trust)
        doctor("refused the login", url=url, username="other", **trust)
        doctor("no active replica", url=url.replace(f":{PASSWORD}", ""), password_file="password", **trust)
        self.launch("--config", self.use(driver="elasticsearch", url=url, **trust))
        self.assert_replay(self.served("first"), self.first)
        self.gateway.stop()
        self.assertNotIn(PASSWORD, self.gateway.log())
        self.assertNotIn(PASSWORD.encode(), b"".join(message.body for message in proxy.requests))


class ThreeNodes(SearchTest):
    def client(self, name: int, stop: threading.Event) -> None:
        for number in itertools.count():
            key = f"c{name}-{number}"
            self.responses[key] = self.served(key)
            if stop.wait(0.02):
                return

    def serve_more(self) -> None:
        enough = len(self.responses) + 100
        wait_for(lambda: len(self.responses) > enough, "more requests")

    def test_the_primary_is_killed_under_load(self) -> None:
        self.start_nodes("opensearch-cluster")
        self.nebis("migrate", "up", "--config", self.use(url=f"opensearch://{self.address}"))
        self.assertEqual(rest(self.address, "GET", "/_cluster/health?wait_for_status=green&timeout=180s")[0], 200)
        shards = json.loads(rest(self.address, "GET", "/_cat/shards/nebis-idempotent_record?format=json")[1])
        [primary] = [shard["node"] for shard in shards if shard["prirep"] == "p"]
        config = self.use(url="opensearch://" + ",".join([self.addresses.pop(primary), *self.addresses.values()]))
        self.assertNotIn("no active replica", json.dumps(self.nebis("doctor", "--config", config)))
        self.launch("--config", config)

        self.responses: dict[str, Any] = {}
        pool, stop = self.enterContext(ThreadPoolExecutor(6)), self.gate()
        clients = [pool.submit(self.client, name, stop) for name in range(6)]
        self.serve_more()
        self.server_command(f"kill {primary}")
        self.serve_more()
        stop.set()
        for client in clients:
            client.result()
        self.gateway.stop()
        self.launch("--config", config)
        for key, first in self.responses.items():
            self.assert_replay(self.served(key), first)
        runs = collections.Counter(message.target for message in self.service.requests)
        self.assertEqual(runs, {f"/pay/path-{key}": 1 for key in self.responses})


if __name__ == "__main__":
    main()
