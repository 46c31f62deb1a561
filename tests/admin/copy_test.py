#!/usr/bin/env python3
"""`nebis copy`, and the procedure of docs/operate/data.md under load."""
import collections
import contextlib
import itertools
import json
import random
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from admin_support import NEBIS, eventually, main
from stores_support import SEAL, SQLITE, StoresTest
from wire import Closed


class CopyTest(StoresTest):
    def copy(self, old: str, new: str, *flags: str, **expected: Any) -> dict[str, Any]:
        """Returns the parts of the result, by the last word of their names."""
        result = self.nebis("copy", "--config", old, "--to", new, *flags, **expected) or {"parts": []}
        return {part["name"].replace("_", " ").split()[-1]: part for part in result["parts"]}


class BetweenServers(CopyTest):
    def client(self, name: int, stop: threading.Event) -> None:
        """Sends new keys and repeats earlier ones. Each request is retried until it gets its response."""
        for number in itertools.count():
            for key in f"c{name}-{number}", f"c{name}-{random.randint(0, number)}":
                while not self.answered(key):
                    if stop.wait(0.02):
                        return
            if stop.wait(0.02):
                return

    def answered(self, key: str) -> bool:
        with contextlib.suppress(OSError, Closed):
            if self.serving and (response := self.send(key)).status == 201:
                self.responses[key].add(response.body)
                return True
        return False

    def serve_for_a_while(self, config: str) -> None:
        self.launch("--config", config)
        self.serving, enough = True, len(self.responses) + 60
        eventually(lambda: len(self.responses) > enough, "more requests")

    def stop_serving(self) -> None:
        self.serving = False  # the gateway's port may soon belong to another program
        self.gateway.stop()

    def test_every_store_in_turn(self) -> None:
        self.start_servers()
        stores = [SQLITE, self.postgres, self.mysql, self.redis, SQLITE | {"path": "last.db"}]
        configs = [self.write(f"store{i}", store, seal=SEAL) for i, store in enumerate(stores)]
        self.launch("--config", configs[0])
        for key in "open", "settled":
            self.send_unknown(key)
        (self.folder / "body").write_text("paid")
        self.act(configs[0], "settle", "settled", "--happened", "--status", "201", "--body-file", "body")
        eventually(lambda: self.sql("SELECT 1 FROM idempotent_note WHERE topic LIKE 'cause.%'"), "a cause")
        self.gateway.stop()
        floor = 4 * 10 ** 15  # decades ahead of every store's clock
        self.sql(f"REPLACE INTO idempotent_meta VALUES ('idempotent_record/version_floor', {floor})")

        self.responses: dict[str, set[bytes]] = collections.defaultdict(set)
        self.serving, firsts = False, []
        pool, stop = self.enterContext(ThreadPoolExecutor(4)), self.gate()
        clients = [pool.submit(self.client, name, stop) for name in range(4)]
        for old, new in itertools.pairwise(configs):
            self.serve_for_a_while(old)
            early = self.run_program(NEBIS, "copy", "--config", old, "--to", new)
            self.assertIn(early.returncode, (0, 4), early.stderr)
            self.stop_serving()
            self.copy(old, new)
            firsts.append(self.service.runs)
        self.serve_for_a_while(configs[-1])
        stop.set()
        for client in clients:
            client.result()

        for key in list(self.responses):
            eventually(lambda key=key: self.answered(key), "the replay")
        self.assert_problem(self.send("open"), 409, "outcome-unknown")
        self.assertEqual(self.send("settled").body, b"paid")
        doubled = self.service.runs - len({request.target for request in self.service.requests})
        changed = sum(len(bodies) != 1 for bodies in self.responses.values())
        print(f"moves={len(firsts)} keys={len(self.responses)} doubled={doubled} changed={changed}")
        self.assertEqual((doubled, changed), (0, 0))
        tokens = [int(request.get("Idempotency-Fencing-Token")) for request in self.service.requests]
        for first in firsts:
            self.assertGreater(min(tokens[first:]), max(floor, *tokens[:first]))
        for query in ("SELECT * FROM idempotent_audit WHERE action = 'happened'",
                      "SELECT operation, digest FROM idempotent_key_rule WHERE operation NOT LIKE '#id %'",
                      "SELECT name, body FROM idempotent_note WHERE topic LIKE 'cause.%'",
                      "SELECT trace_id, id_tag, key_tag FROM idempotent_search",
                      "SELECT * FROM idempotent_record WHERE status IN (1, 4)"):
            self.assertTrue(set() < set(self.sql(query)) <= set(self.sql(query, "last.db")), query)
        self.gateway.stop()
        self.archives_and_held_outcomes(*configs[1:4], configs[-1])

    def archives_and_held_outcomes(self, postgres: str, mysql: str, redis: str, sqlite: str) -> None:
        self.psql("""INSERT INTO idempotent_record_archive SELECT 'k', biz_type, 1, i, owner, 1, request_hash, 0,
                         create_time, 0, 0, '', '' FROM idempotent_record, generate_series(1, 700) i WHERE status = 4;
                     UPDATE idempotent_record SET outcome_ref = 'nebis:transaction-ended' WHERE status = 4""")
        self.assertEqual(self.copy(postgres, mysql, "--keep-extra")["archive"]["written"], 700)
        self.assertIn("nebis:incomplete-rollback", json.dumps(self.nebis("records", "show", "open", "--config", mysql)))
        self.run_program(NEBIS, "copy", "--config", mysql, "--to", sqlite, "--keep-extra")
        self.assertEqual(self.sql("SELECT outcome_ref FROM idempotent_record WHERE status = 4", "last.db"),
                         [("nebis:transaction-ended",)])
        for message in "would run again: 1", "its archive is not copied":
            self.copy(mysql, redis, "--keep-extra", code=4, error=message)
        self.server_command("kill redis")
        self.copy(mysql, redis, code=6, error="the new store: ")


class BetweenFiles(CopyTest):
    def setUp(self) -> None:
        super().setUp()
        self.old = self.write("old", SQLITE, local_cache_millis=0)
        self.new = self.write("new", SQLITE | {"path": "new.db"})
        self.launch("--config", self.old)
        self.first = self.assert_fresh(self.send("k1"))

    def test_an_interrupted_copy_continues(self) -> None:
        self.gateway.stop()
        self.copy(self.old, self.new)
        self.multiply(3000)
        self.sql("""WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1100) INSERT INTO
                    idempotent_audit SELECT printf('%032x', i), i, '', '', 'purge', '', '', 0, '', 'done', '' FROM n""")

        def copied() -> int:
            return self.sql("SELECT count(*) FROM idempotent_record", "new.db")[0][0]
        process = self.spawn([NEBIS, "copy", "--config", self.old, "--to", self.new], stdout=subprocess.DEVNULL)
        eventually(lambda: copied() > 1, "the first records")
        process.kill()
        process.wait()
        left, parts = 3001 - copied(), self.copy(self.old, self.new)
        self.assertEqual((parts["record"]["written"], parts["log"]["total"], copied()), (left, 1100, 3001))
        self.assertEqual({part["written"] for part in self.copy(self.old, self.new).values()}, {0})

    def test_a_running_request_is_not_verified(self) -> None:
        pool, gate = self.enterContext(ThreadPoolExecutor(1)), self.hold()
        response = pool.submit(self.send, "slow")
        eventually(lambda: self.service.runs == 2, "the request")
        self.copy(self.old, self.new, code=4, error="requests in progress: 1")
        gate.set()
        self.gateway.stop()
        for _ in range(2):
            self.assertEqual(self.copy(self.old, self.new, "--verify", code=4)["record"]["differing"], 1)
        self.copy(self.old, self.new)
        self.launch("--config", self.new)
        self.assert_replay(self.send("slow"), response.result())

    def test_a_purge_between_two_runs_needs_a_decision(self) -> None:
        self.gateway.stop()
        self.copy(self.old, self.new)
        self.act(self.old, "purge", "k1")
        self.copy(self.old, self.new, code=4, error="--delete-extra 1")
        self.copy(self.old, self.new, "--delete-extra", "1")
        self.launch("--config", self.new)
        self.assert_fresh(self.send("k1"))

    def test_a_store_in_use_keeps_its_own_outcomes(self) -> None:
        self.send("both")
        self.gateway.stop()
        self.launch("--config", self.new)
        own = {key: self.assert_fresh(self.send(key)) for key in ("both", "k2")}
        self.copy(self.old, self.new, "--delete-extra", "1", code=4, error="would overwrite: 2")
        self.copy(self.old, self.new, "--keep-extra")
        self.gateway.stop()
        self.launch("--config", self.new)
        for key, response in (own | {"k1": self.first}).items():
            self.assert_replay(self.send(key), response)

    def test_a_second_data_source_moves_alone(self) -> None:
        self.gateway.stop()
        old, new = (self.write(name, {}, operations={"pay": {"datasource_name": "second"}}, service="other",
                               datasources={"primary": SQLITE, "second": SQLITE | {"path": f"{name}.db"}})
                    for name in ("before", "after"))
        self.launch("--config", old)
        first = self.assert_fresh(self.send("k2"))
        self.gateway.stop()
        for source, target, config in (old, new, old), (old, new, new), (new, old, old):  # restart, switch, go back
            self.copy(source, target)
            self.launch("--config", config)
            self.assert_replay(self.send("k2"), first)
            self.gateway.stop()

    def test_mistakes_are_named(self) -> None:
        self.gateway.stop()
        for setting, message in (("datasources.primary.path=records.db", "the same store"),
                                 ("datasources.primary.path=./records.db", "the same store"),
                                 ("datasources.primary.create-schema=false", "nebis migrate up"),
                                 ("table-name=other", "different default tables"),
                                 ("operations.pay.table-name=other", "different tables")):
            self.copy(self.old, self.new, "--to-set", setting, code=5, error=message)
        strict = self.write("strict", SQLITE | {"path": "new.db"}, seal=SEAL | {"required": True})
        self.copy(self.old, strict, error="cannot decrypt: 1")
        self.sql("UPDATE idempotent_key_rule SET digest = x'30' WHERE operation NOT LIKE '#%'", "new.db")
        self.copy(self.old, self.new, code=4, error="--replace-key-rules")
        self.copy(self.old, self.new, "--replace-key-rules")
        self.multiply(2)
        self.sql("UPDATE idempotent_record SET status = 9 WHERE rowid = (SELECT max(rowid) FROM idempotent_record)")
        self.assertEqual(self.copy(self.old, self.new, code=4, error="cannot be copied: 1")["record"]["written"], 1)


if __name__ == "__main__":
    main()
