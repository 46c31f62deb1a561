#!/usr/bin/env python3
"""`nebis init` writes files that work, and overwrites none."""
import os
import pty
import subprocess

from receipt_service import SECRET, Shop, committed
from support import ENVIRONMENT, HERE, NEBIS, RANDOM_KEY, GatewayTest, main
from wire import PATIENCE

PROPERTIES = "src/main/resources/application.properties"
POSTGRES = f"postgres://app:app-secret@{os.environ['NEBIS_TEST_POSTGRES']}/postgres"
REDIS = f"redis://nebis-store:store-secret@{os.environ['NEBIS_TEST_REDIS']}"


class Init(GatewayTest):
    def init(self, *arguments, code=0):
        result = self.run_program(NEBIS, "init", *arguments)
        self.assertEqual(result.returncode, code, result.stderr)
        return result.stdout + result.stderr

    def test_the_printed_command_protects_the_service(self):
        stores = [[], ["--store", POSTGRES], ["--store", REDIS], ["--store", "jdbc:sqlite:${FILE}"]]
        for store in stores:
            command = self.init("gateway", "--upstream", self.service.url, *store).splitlines()[-1].split()
            self.launch(*command[2:], "--listen", "127.0.0.1:0", environment={"FILE": "other.db"})
            first = self.assert_fresh(self.post())
            self.assert_replay(self.post(), first)
            self.gateway.stop()
            (self.folder / "nebis.yaml").unlink()
        self.assert_runs(len(stores))

    def test_the_file_names_one_store_from_every_folder(self):
        self.init("gateway", "--upstream", self.service.url)
        config, responses = self.folder / "nebis.yaml", []
        for name in "first", "second":
            self.folder = config.parent / name
            self.folder.mkdir()
            self.launch("--config", str(config), "--listen", "127.0.0.1:0")
            responses.append(self.post())
            self.gateway.stop()
        self.assert_replay(responses[1], responses[0])
        self.assert_runs(1)

    def test_receipts_decide_and_hold_on_each_store(self):
        shop = self.service.handler = Shop()
        for store in POSTGRES, REDIS:
            printed = self.init("gateway", "--upstream", self.service.url, "--store", store, "--receipts", "/orders")
            self.assertIn("NEBIS_RECEIPTS_SECRET", printed)
            self.launch("--config", "nebis.yaml", "--listen", "127.0.0.1:0", "--set", "table-name=with_receipts",
                        environment={"NEBIS_RECEIPTS_SECRET": SECRET})
            for key, mishap, retry in (("done", [committed(202)], 202), ("undone", [None], 201),
                                       ("unacknowledged", [None, 200], 503)):
                shop.mishap(*mishap)
                shop.can_close = False
                self.assert_problem(self.post(key), 502, "upstream-failed")
                shop.can_close = True
                self.assertEqual(self.post(key).status, retry, key)
            self.gateway.stop()
            (self.folder / "nebis.yaml").unlink()

    def test_receipts_are_only_on_the_named_paths(self):
        refused = self.run_program(NEBIS, "init", "gateway", "--upstream", self.service.url, "--receipts")
        self.assertEqual((refused.returncode, "needs paths" in refused.stderr), (5, True))
        shop = self.service.handler = Shop()
        self.init("gateway", "--upstream", self.service.url, "--receipts", "/pay,/orders/{id}", "/a")
        self.launch("--config", "nebis.yaml", "--listen", "127.0.0.1:0", environment={"NEBIS_RECEIPTS_SECRET": SECRET})
        for target in "/pay", "/staff", "/orders/7", "/a":
            self.post(target, target=target)
        self.assertEqual([run.get("Nebis-Receipt-Path") for run in shop.runs], ["/pay", "/orders/7", "/a"])

    def test_a_named_credential_and_a_further_route(self):
        self.assertNotIn("name your users", self.init("gateway", "--upstream", self.service.url, "--cookie", "sid"))
        with open(self.folder / "nebis.yaml", "a") as file:
            file.write("        events: {paths: [/hooks], webhook: {provider: stripe, secret: s}}\n")
        self.launch("--config", "nebis.yaml", "--listen", "127.0.0.1:0")
        first = self.assert_fresh(self.post(RANDOM_KEY, headers={"Cookie": "sid=ada; _dd_s_v2=1"}))
        self.assert_replay(self.post(RANDOM_KEY, headers={"Cookie": "sid=ada; _dd_s_v2=2"}), first)
        self.assert_problem(self.post(RANDOM_KEY, headers={"Cookie": "sid=bob"}), 409, "other-credential")
        self.assert_problem(self.post(target="/hooks"), 401, "unauthenticated")
        self.assert_fresh(self.post(None))

    def test_it_asks_for_the_credential_or_names_it_as_the_next_step(self):
        file = self.folder / "nebis.yaml"
        self.assertIn("name your users' credential", self.init("gateway", "--upstream", self.service.url))
        unnamed = file.read_text()
        for typed, named in (b"Bearer hidden\nheader X-Token\n", True), (b"\n", False):
            file.unlink()
            keyboard, terminal = pty.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, terminal)
            os.write(keyboard, typed)
            subprocess.run([NEBIS, "init", "gateway", "--upstream", self.service.url], cwd=self.folder, env=ENVIRONMENT,
                           stdin=terminal, stdout=terminal, stderr=terminal, timeout=PATIENCE, check=True)
            self.assertIn('header: "X-Token"' if named else unnamed, file.read_text())

    def test_each_file_is_valid_private_and_kept(self):
        for kind, file in ("cpp", "nebis.yaml"), ("spring", PROPERTIES):
            self.assertNotIn("hidden", self.init(kind, "--store", "mysql://shop:hidden@127.0.0.1:9/shop"))
            self.assertEqual((self.folder / file).stat().st_mode & 0o777, 0o600)
            self.assertIn("--print", self.init(kind, code=4))
            shown = self.run_program(NEBIS, "config", "show", "--config", file).stdout
            self.assertNotIn("defaults:", (self.folder / file).read_text())
            self.assertIn("127.0.0.1:9", shown)

    def test_a_wrong_url_writes_nothing(self):
        self.assertNotIn("hidden", self.init("cpp", "--store", "oracle://shop:hidden@db/shop", code=5))
        self.init("spring", "--store", "redis://db\nserver.port=1", code=2)
        self.init("gateway", "--upstream", "ftp://127.0.0.1", code=5)
        self.init("gateway", "--upstream", "", code=2)
        self.init("gateway", "--upstream", self.service.url, "--header", "Authorization: Bearer a", code=2)
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_the_tutorial_shows_what_it_writes(self):
        self.assertIn(self.init("cpp", "--print"), (HERE.parents[1] / "docs/cpp/guide.md").read_text())

    def test_it_does_not_declare_that_no_method_returns_a_failure(self):
        settings = [line for line in self.init("spring", "--print").splitlines() if not line.startswith("#")]
        self.assertEqual(settings, ["nebis.idempotent.datasources.primary.create-schema=true"])


if __name__ == "__main__":
    main()
