#!/usr/bin/env python3
"""The commands of docs/operate/data.md: back up, lose the data, restore, and retry."""
import os
import re
import shlex
import subprocess
import sys

from admin_support import NEBIS, ROOT, eventually, main
from stores_support import SQLITE, StoresTest
from support import ENVIRONMENT, free_port

sys.path.insert(0, str(ROOT / "tools"))
from server_kinds import conda  # noqa: E402

PAGE = (ROOT / "docs/operate/data.md").read_text()


class RestoreTest(StoresTest):
    def setUp(self):
        super().setUp()
        self.variables = ENVIRONMENT | {"PATH": f"{os.path.dirname(NEBIS)}:{os.environ['PATH']}",
                                        "FILE": str(self.folder / "backup")}

    def new_server(self, kind):
        servers = self.spawn([ROOT / "tools/servers", "up", "--strict", kind], text=True, stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE)
        [address] = [line.split()[1] for line in iter(servers.stdout.readline, "ready\n")]
        return address

    def shell(self, script):
        result = subprocess.run(["bash", "-ec", script], cwd=self.folder, env=self.variables, capture_output=True,
                                stdin=subprocess.DEVNULL, text=True, timeout=300, check=False)
        self.assertEqual(result.returncode, 0, f"{script}\n{result.stdout}{result.stderr}")

    def steps(self, heading):
        """Returns the page's script for the backup, and that for the restore."""
        section = re.search(f"(?s)### {heading}.*?\n(.*?)\n##", PAGE)[1]
        return re.findall("(?s)```sh\n(.*?)```", section)

    def use(self, store):
        return self.write("nebis", store, lock={"driver": "none"}, limits={"start_timeout_millis": 120_000})

    def fill(self, store):
        self.assertIn("no records", self.run_program(NEBIS, "migrate", "up", "--config", self.use(store)).stdout
                      + self.run_program(NEBIS, "doctor", "--config", "nebis.yaml").stdout)
        self.launch("--config", "nebis.yaml")
        self.firsts = {key: self.assert_fresh(self.send(key)) for key in ("a", "b", "c")}
        self.send_unknown("lost")

    def assert_restored(self, store):
        """Without `create-schema`, so that the tables must come from the backup."""
        [table] = self.nebis("doctor", "--config", self.use(store))["tables"]
        self.assertNotIn("empty", table)
        self.launch("--config", "nebis.yaml")
        for key, first in self.firsts.items():
            self.assert_replay(self.send(key), first)
        self.assert_problem(self.send("lost"), 409, "outcome-unknown")
        self.assert_fresh(self.send("new"))
        self.assert_runs(5)

    def move(self, heading, kind, point_at):
        """Restores on a second server. `point_at` sets the variables for an address, and returns the data source."""
        back_up, restore = self.steps(heading)
        self.fill(point_at(self.new_server(kind)))
        self.shell(back_up)
        self.gateway.stop()
        store = point_at(self.new_server(kind))
        self.shell(restore)
        self.assert_restored(store)


class RestoresOfDocumentStores(RestoreTest):
    def test_mongodb(self):
        tools = conda.install("mongo-tools", "100", "install MongoDB's database tools") / "bin"
        self.variables["PATH"] += f":{tools}"

        def point_at(address):
            self.variables["URL"] = f"mongodb://admin:admin-secret@{address}/shop?authSource=admin"
            return {"url": self.variables["URL"] + "&connectTimeoutMS=20000"}
        self.move("MongoDB", "mongodb", point_at)

    def test_opensearch(self):
        back_up, restore = self.steps("Elasticsearch")
        self.variables["URL"] = "http://" + self.new_server("opensearch")
        store = {"driver": "opensearch", "url": self.variables["URL"]}
        self.fill(store)
        self.shell("""curl -fsS -X PUT $URL/_snapshot/backups --json '{"type":"fs","settings":{"location":"a"}}'""")
        self.shell(back_up)
        self.gateway.stop()
        self.shell("curl -fsS -X DELETE $URL/nebis-idempotent_record-v1")
        self.shell(restore)
        self.assert_restored(store)


class Restores(RestoreTest):
    def test_sqlite(self):
        back_up, restore = self.steps("SQLite")
        store = SQLITE | {"path": "nebis.db", "create_schema": False}
        self.fill(store)
        self.shell(back_up)
        self.gateway.kill()
        (self.folder / "nebis.db").write_bytes(b"damaged")
        self.shell(restore)
        self.assert_restored(store)

    def test_postgres(self):
        def point_at(address):
            self.variables["URL"] = f"postgres://admin:admin-secret@{address}/postgres"
            return {"url": f"postgres://app:app-secret@{address}/postgres"}
        self.move("PostgreSQL", "postgres", point_at)

    def test_mariadb(self):
        def point_at(address):
            (self.folder / ".my.cnf").write_text(
                f"[client]\nhost=127.0.0.1\nport={address.split(':')[1]}\nuser=admin\npassword=admin-secret\n")
            self.variables |= {"HOME": str(self.folder), "DATABASE": "app"}
            return {"url": f"mysql://app:app-secret@{address}/app"}
        self.move("MySQL", "mariadb", point_at)

    def test_redis(self):
        back_up, restore = self.steps("Redis")
        address, port = self.new_server("redis"), free_port()
        self.variables["URL"] = f"redis://default:admin-secret@{address}"
        self.fill({"url": f"redis://nebis-store:store-secret@{address}"})
        self.shell(back_up)
        self.gateway.stop()
        (self.folder / "data").mkdir()
        (self.folder / "redis.conf").write_text(f"bind 127.0.0.1\nport {port}\ndir data\nlogfile log\nsave ''\n"
                                                "appendonly yes\nappendfsync always\nrequirepass admin-secret\n")
        self.variables |= {"URL": f"redis://default:admin-secret@127.0.0.1:{port}", "DIR": "data"}
        [start] = re.findall("(?m)^(redis-server .*) &$", restore)
        before, after = restore.split(f"{start} &")
        self.shell(before)
        redis = self.spawn(shlex.split(start))
        self.shell(after)
        redis.kill()
        redis.wait()
        self.spawn(["redis-server", "redis.conf"])
        ping = ["redis-cli", "-u", self.variables["URL"], "ping"]
        eventually(lambda: self.run_program(*ping).stdout == "PONG\n", "Redis")
        self.assert_restored({"url": self.variables["URL"]})

    def test_a_backup_is_added_to_a_store_that_has_started_empty(self):
        self.fill(SQLITE)
        self.shell("nebis backup --config nebis.yaml backup.db")
        self.gateway.stop()
        store = SQLITE | {"path": "empty.db"}
        self.launch("--config", self.use(store)).stop()
        self.shell(re.search("(?m)^    (nebis copy .*)", PAGE)[1])
        self.assert_restored(store)


if __name__ == "__main__":
    main()
