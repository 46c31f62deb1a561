#!/usr/bin/env python3
"""The gateway, the operators' commands and the dashboard on a standalone MongoDB with TLS."""
import subprocess

from admin_support import NEBIS, ROOT, eventually, main
from stores_support import SEAL, SQLITE, StoresTest


class OnMongoDB(StoresTest):
    def start_mongodb(self) -> str:
        self.servers = self.spawn([ROOT / "tools/servers", "up", "--strict", "mongodb-tls"], text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        _, address, _, ca = self.servers.stdout.readline().split()
        self.assertEqual(self.servers.stdout.readline(), "ready\n")
        return f"mongodb://{address}/shop?tls=true&tlsCAFile={ca}&connectTimeoutMS=20000"

    def output(self, *arguments: str, succeeds: bool = True) -> str:
        result = self.run_program(NEBIS, *arguments)
        self.assertEqual(result.returncode == 0, succeeds, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def test_move_in_operate_and_move_out(self) -> None:
        url = self.start_mongodb()
        old = self.write("old", SQLITE, seal=SEAL)
        mongo = self.write("mongo", {"url": url}, seal=SEAL, local_cache_millis=200)
        self.launch("--config", old)
        first = self.send("a")
        self.gateway.stop()

        stranger = self.write("stranger", {"url": url.replace("//", "//app:hunter2@", 1)})
        refusal = self.output("doctor", "--config", stranger, succeeds=False)
        self.assertIn("refused the login", refusal)
        self.assertNotIn("hunter2", refusal)
        self.assertIn("createIndexes", self.output("migrate", "plan", "--config", mongo))
        self.output("migrate", "up", "--config", mongo)
        self.output("doctor", "--config", mongo)
        self.nebis("copy", "--config", old, "--to", mongo)

        self.launch("--config", mongo)
        self.assertEqual(self.send("a").body, first.body)
        second = self.send("a", "user-2")
        self.assertEqual(second.status, 201)
        self.assertNotEqual(second.body, first.body)
        self.send_unknown("open")
        api = self.start_dashboard("--config", mongo)
        eventually(lambda: len(api.read("records?status=unknown")["records"]) == 1, "the unknown record")
        self.act(mongo, "settle", "open", "--did-not-happen")
        self.check_settling_errors(mongo)

        self.server_command("kill mongodb-tls")
        self.server_command("start mongodb-tls")
        eventually(lambda: self.send("open").status == 201, "the gateway to reconnect")
        self.assertEqual(self.send("a", "user-2").body, second.body)
        # A write that met the restart is repeated in the background.
        eventually(lambda: not self.nebis("records", "list", "--status", "processing", "--config", mongo),
                   "the last write")
        self.gateway.stop()

        last = self.write("last", SQLITE | {"path": "last.db"}, seal=SEAL)
        self.nebis("copy", "--config", mongo, "--to", last)
        self.assertIn("--lose", self.output("migrate", "down", "--config", mongo, succeeds=False))
        self.output("migrate", "down", "--lose", "100", "--config", mongo)
        self.launch("--config", last)
        self.assertEqual(self.send("a", "user-2").body, second.body)


if __name__ == "__main__":
    main()
