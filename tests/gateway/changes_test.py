#!/usr/bin/env python3
"""A record answers only for its own service, and an edit of the configuration does not hide it."""
import contextlib
import json
import sqlite3
import subprocess

from support import HERE, NEBIS, GatewayTest, eventually, free_port, main, route

HIDDEN = "so their retries would run again"
SHARED = "two services may share this operation"


def bound(paths, **settings):
    """A route with the key rule of a gateway that has no routes."""
    return route(paths, "credential-bound", **settings)


class ChangeTest(GatewayTest):
    def nebis(self, *arguments, code=0):
        result = self.run_program(NEBIS, *arguments)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def restart(self, **settings):
        self.gateway.stop()
        return self.start(**settings)

    def refused_start(self, **settings):
        self.configure(**settings)
        output = self.nebis("gateway", "--config", "nebis.yaml", code=5)
        self.assertIn(HIDDEN, output)
        return output

    def lose(self, key, **options):
        self.service.handler = lambda connection, _: connection.close()
        self.post(key, **options)
        self.service.handler = self.service.create
        self.assert_problem(self.settled(key, **options), 409, "outcome-unknown")


class Routes(ChangeTest):
    def setUp(self):
        super().setUp()
        self.start(store="sqlite")
        self.first = self.assert_fresh(self.post("paid"))
        self.lose("lost")

    def assert_old_records_answer(self):
        runs = self.service.runs
        self.assert_replay(self.post("paid"), self.first)
        self.assert_problem(self.post("lost"), 409, "outcome-unknown")
        self.assert_problem(self.post("paid", b'{"item":"rum"}'), 422, "mismatch")
        self.assert_problem(self.post("paid", headers={"Authorization": "Bearer other"}), 409, "other-credential")
        self.assert_runs(runs)

    def test_records_answer_after_the_first_route_is_added_and_renamed(self):
        self.configure(store="sqlite", routes={"pay": bound("/orders")})
        self.assertTrue(self.gateway.reload())
        self.assert_old_records_answer()
        second = self.assert_fresh(self.post("new"))

        self.restart(store="sqlite", routes={"charge": bound("/{anything}")})
        self.assert_old_records_answer()
        self.assert_replay(self.post("new"), second)
        third = self.assert_fresh(self.post("newer"))

        self.restart(store="sqlite")
        self.assert_old_records_answer()
        self.assert_replay(self.post("new"), second)
        self.assert_replay(self.post("newer"), third)

    def test_a_route_that_is_no_longer_protected_is_logged(self):
        self.configure(store="sqlite", routes={"pay": bound("/orders"), "default": {"protect": False}})
        self.assertTrue(self.gateway.reload())
        self.assert_logged("some requests of this route are no longer protected")

    def test_the_default_route_takes_the_requests_of_a_removed_one(self):
        self.restart(store="sqlite", routes={"pay": bound("/orders"), "ship": bound("/ship")})
        second = self.assert_fresh(self.post("new"))
        self.restart(store="sqlite", routes={"ship": bound("/ship")})
        self.assert_replay(self.post("new"), second)
        self.assert_old_records_answer()

    def test_another_instance_learns_of_the_move_from_the_store(self):
        routes = {"pay": bound("/orders")}
        self.configure(store="sqlite", routes=routes)
        self.assertTrue(self.gateway.reload())
        self.start(store="sqlite", routes=routes, upstream=[self.service.url, self.serve().url])
        self.assert_old_records_answer()

    def test_the_resolver_of_the_new_route_settles_an_old_record(self):
        resolver = self.serve()
        resolver.handler = lambda connection, _: connection.reply(200, {"outcome": "did-not-happen"})
        self.configure(store="sqlite", routes={"pay": bound("/orders", resolver_url=resolver.url)})
        self.assertTrue(self.gateway.reload())
        def retry():
            response = self.post("lost")
            return None if response.problem else response
        ran = self.assert_fresh(eventually(retry, "the resolver's answer"))
        self.assert_replay(self.post("lost"), ran)
        self.assert_runs(3)

    def test_a_later_record_of_the_old_route_does_not_hide_one_of_the_new_route(self):
        self.configure(store="sqlite", top={"local_cache_millis": 0},
                       routes={"pay": bound("/orders"), "default": bound("/**")})
        self.assertTrue(self.gateway.reload())
        own = self.assert_fresh(self.post("both"))
        self.assert_fresh(self.post("both", target="/refunds"))
        self.assert_replay(self.post("both"), own)
        self.assertNotIn("no longer protected", self.gateway.log())

    def test_a_move_to_another_key_rule_is_refused_until_it_is_accepted(self):
        self.configure(store="sqlite", routes={"pay": route("/orders"), "refund": route("/refunds")})
        self.assertFalse(self.gateway.reload())
        self.assert_logged("nebis config accept 'pay'")
        self.assert_old_records_answer()
        self.assertIn("would accept: the records of 'default'", self.nebis("config", "accept", "pay", "--dry-run"))
        self.assertFalse(self.gateway.reload())
        self.nebis("config", "accept", "pay")
        self.assertTrue(self.gateway.reload())
        self.assert_fresh(self.post("paid"))
        self.assertIn("accept-key-rule", self.nebis("records", "audit"))

    def test_a_start_with_another_key_rule_is_refused(self):
        self.gateway.stop()
        self.refused_start(store="sqlite", routes={"pay": route("/orders")})

    def test_a_start_is_refused_while_the_notes_cannot_be_read(self):
        def alter_notes(change):
            with contextlib.closing(sqlite3.connect(self.folder / "records.db")) as database:
                database.execute(f"ALTER TABLE idempotent_note RENAME COLUMN {change}")
        self.gateway.stop()
        alter_notes("topic TO subject")
        self.configure(store="sqlite", routes={"pay": bound("/orders")})
        self.assertIn("notes about earlier configurations cannot be read",
                      self.nebis("gateway", "--config", "nebis.yaml", code=5))
        alter_notes("subject TO topic")
        self.start(store="sqlite", routes={"pay": bound("/orders")})
        self.assert_old_records_answer()

    def test_an_unnamed_gateway_with_another_address_is_not_assumed_to_be_the_same(self):
        self.gateway.stop()
        settings = {"store": "sqlite", "listen": f"127.0.0.1:{self.gateway.port}"}
        self.assertIn("previous-names: [default]", self.refused_start(routes={"pay": bound("/orders")}, **settings))
        self.start(routes={"pay": bound("/orders", previous_names=["default"])}, **settings)
        self.assert_old_records_answer()

    def test_another_service_with_its_own_route_runs_its_own_requests(self):
        other = self.serve()
        self.start(store="sqlite", upstream=other.url, routes={"mail": bound("/orders"), "default": {"protect": False}})
        self.assert_fresh(self.post("paid"))
        self.assertEqual(other.runs, 1)

    def test_a_new_upstream_is_the_same_service_after_a_reload_or_a_confirmation(self):
        reloaded, confirmed = self.serve().url, self.serve().url
        self.configure(store="sqlite", upstream=reloaded)
        self.assertTrue(self.gateway.reload())
        self.restart(store="sqlite", upstream=reloaded)
        self.gateway.stop()
        self.configure(store="sqlite", upstream=confirmed)
        self.assertIn("previous-service: unnamed", self.nebis("gateway", "--config", "nebis.yaml", code=5))
        self.start(store="sqlite", upstream=confirmed, top={"previous_service": "unnamed"})
        self.restart(store="sqlite", upstream=confirmed)
        self.assert_replay(self.post("paid"), self.first)

    def test_naming_the_service_keeps_its_records_or_is_refused(self):
        self.gateway.stop()
        self.assertIn("previous-service: unnamed", self.refused_start(store="sqlite", top={"service": "shop"}))
        self.start(store="sqlite", top={"service": "shop", "previous_service": "unnamed"})
        self.assert_old_records_answer()

    def test_another_table_is_refused_until_it_is_accepted(self):
        self.gateway.stop()
        output = self.refused_start(store="sqlite", top={"table_name": "moved"})
        digest = output.split("accept-key-rule: ")[1][:16]
        self.start(store="sqlite", top={"table_name": "moved", "accept_key_rule": digest})
        self.assert_fresh(self.post("paid"))

    def test_another_data_source_is_refused(self):
        self.gateway.stop()
        sources = {name: {"driver": "sqlite", "path": path, "create_schema": True}
                   for name, path in [("primary", "records.db"), ("second", "second.db")]}
        self.refused_start(top={"datasources": sources, "datasource_name": "second"})


class Unused(ChangeTest):
    def test_removing_a_route_with_another_key_rule_is_refused_until_it_is_accepted(self):
        self.start(store="sqlite", routes={"pay": route("/orders"), "ship": route("/ship")})
        self.assert_fresh(self.post())
        self.gateway.stop()
        digest = self.refused_start(store="sqlite", routes={"ship": route("/ship")}).split("accept-key-rule: ")[1][:16]
        self.start(store="sqlite", routes={"ship": route("/ship")}, top={"accept_key_rule": digest})
        self.assert_fresh(self.post())

    def test_a_change_that_hides_no_record_needs_no_acceptance(self):
        self.start(store="sqlite")
        self.configure(store="sqlite", routes={"pay": route("/orders")})
        self.assertTrue(self.gateway.reload())
        self.restart(store="sqlite", top={"service": "shop", "table_name": "moved"})
        self.assertNotIn(HIDDEN, self.gateway.log())

    def test_an_unused_data_source_is_not_created_and_does_not_stop_the_start(self):
        sources = {"primary": {"driver": "sqlite", "path": "records.db", "create_schema": True},
                   "file": {"driver": "sqlite", "path": "unused.db", "create_schema": True},
                   "down": {"url": f"postgres://app@127.0.0.1:{free_port()}/postgres"}}
        self.start(top={"datasources": sources})
        self.assertFalse((self.folder / "unused.db").exists())
        eventually(lambda: "could not check whether down/" in self.gateway.log(), "the warning")
        self.assertNotIn("could not check whether file/", self.gateway.log())


class Purge(ChangeTest):
    def listed(self):
        record, = json.loads(self.nebis("records", "list", "-o", "json"))
        return record

    def purge(self, record, *flags, code):
        return self.nebis("records", "purge", record["id"], "--version", str(record["version"]), "--reason", "test",
                          "--yes", *flags, code=code)

    def test_a_record_that_was_settled_after_the_listing_stays(self):
        self.start(store="sqlite", top={"local_cache_millis": 0})
        self.lose("k1")
        record = self.listed()
        self.nebis("records", "settle", record["id"], "--happened", "--status", "201", "--reason", "paid", "--yes")
        self.assertIn("--status success", self.purge(record, code=4))
        self.purge(record, "--status", "unknown", code=4)
        self.post("k1")
        self.assert_runs(1)
        self.purge(record, "--status", "success", code=0)
        self.assert_fresh(self.post("k1"))

    def test_a_record_that_finished_after_the_listing_stays(self):
        self.start(store="sqlite")
        release = self.hold()
        connection = self.begin("k1")
        record = self.listed()
        release.set()
        first = connection.response()
        self.purge(record, code=4)
        self.assert_replay(self.settled("k1"), first)

    def test_only_a_finished_record_needs_its_status_besides_its_version(self):
        self.start(store="sqlite", top={"local_cache_millis": 0})
        self.lose("k1")
        self.purge(self.listed(), code=0)
        self.assert_fresh(self.settled("k1"))
        self.assertIn("--status success", self.purge(self.listed(), code=4))
        self.purge(self.listed(), "--status", "success", code=0)
        self.assert_fresh(self.settled("k1"))


class OnServers(ChangeTest):
    @classmethod
    def setUpClass(cls):
        servers = cls.enterClassContext(subprocess.Popen(
            [HERE.parents[1] / "tools/servers", "up", "--strict", "postgres", "mariadb", "redis"], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        cls.addClassCleanup(servers.terminate)
        cls.addresses = {}
        while (line := servers.stdout.readline()) != "ready\n":
            name, cls.addresses[name], _ = line.split()
        cls.redis = {"driver": "redis", "address": cls.addresses["redis"], "username": "nebis-both",
                     "password": "both-secret"}
        cls.sources = {
            "postgres": {"url": f"postgres://app:app-secret@{cls.addresses['postgres']}/postgres",
                         "create_schema": True},
            "mariadb": {"url": f"mysql://app@{cls.addresses['mariadb']}/app", "password": "app-secret",
                        "create_schema": True},
            "redis": cls.redis}

    def top(self, store, **settings):
        return {"datasources": {"primary": self.sources[store]}, "local_cache_millis": 0, **settings}

    def start_with_own_file(self, **settings):
        """A gateway reloads its file when it changes, so two with different settings cannot share one."""
        self.configure(**settings)
        name = f"nebis-{len(list(self.folder.glob('nebis-*.yaml')))}.yaml"
        (self.folder / name).write_text((self.folder / "nebis.yaml").read_text())
        return self.launch("--config", name)

    def redis_keys(self, pattern):
        host, port = self.addresses["redis"].split(":")
        return self.run_program("redis-cli", "-h", host, "-p", port, "-a", "admin-secret", "keys",
                                pattern).stdout.split()

    def assert_separate(self, first_top, second_top, cached=lambda: True):
        """Two services get the same request, and each must run it once."""
        started = []
        for top in first_top, second_top:
            service = self.serve()
            service.handler = lambda connection, _, url=service.url: connection.reply(201, url.encode())
            started.append((service, self.start_with_own_file(top=top, upstream=service.url)))
            self.assert_fresh(self.post("evt-1"))
            eventually(cached, "the cached response")
        for service, self.gateway in started:
            self.assertEqual((self.post("evt-1").body, service.runs), (service.url.encode(), 1))
            self.assertNotIn(SHARED, self.gateway.log())

    def test_named_services_share_a_table(self):
        for store in self.sources:
            with self.subTest(store):
                self.assert_separate(*(self.top(store, table_name="named", service=name, lock=self.redis)
                                       for name in ("billing", "mail")))
                listed = json.loads(self.nebis("records", "list", "-o", "json"))
                self.assertEqual(sorted(one["operation"] for one in listed), ["default@billing", "default@mail"])
                def own_records():
                    own = json.loads(self.nebis("records", "list", "--operation", "default", "-o", "json"))
                    return [one["operation"] for one in own] == ["default@mail"]
                eventually(own_records, "the records of the configured service")

    def test_a_second_unnamed_service_on_one_table_is_refused(self):
        for store in self.sources:
            with self.subTest(store):
                top = self.top(store, table_name="unnamed")
                self.start_with_own_file(top=top)
                self.assertNotIn(SHARED, self.start_with_own_file(top=top).log())
                self.configure(top=top, upstream=self.serve().url)
                self.assertIn("give it a name with `service`", self.nebis("gateway", "--config", "nebis.yaml", code=5))

    def test_a_cached_response_belongs_to_its_table(self):
        for store in "postgres", "mariadb":
            with self.subTest(store):
                self.assert_separate(*(self.top(store, table_name=table, lock=self.redis, key_prefix=store + ":")
                                       for table in ("billing", "mail")),
                                     cached=lambda store=store: self.redis_keys(store + ":idempotent:record:*"))

    def test_a_cached_response_belongs_to_its_database(self):
        self.assert_separate(*(self.top(store, table_name="events", lock=self.redis, key_prefix="both:")
                               for store in ("postgres", "mariadb")),
                             cached=lambda: self.redis_keys("both:idempotent:record:*"))

    def test_a_table_that_does_not_exist_hides_no_records(self):
        for store in self.sources:
            with self.subTest(store):
                for table in "first", "second":
                    self.start(top=self.top(store, table_name=table, service=table), routes={"idle": route()})
                    self.start(top=self.top(store, table_name=table), routes={"idle": route()})
                    self.assertNotIn(HIDDEN, self.gateway.log())

    def test_purge_drops_the_cached_response(self):
        self.start(top=self.top("postgres", table_name="purged", service="shop", lock=self.redis, key_prefix="purged:"))
        self.assert_fresh(self.post())
        eventually(lambda: self.redis_keys("purged:idempotent:record:*"), "the cached response")
        record, = json.loads(self.nebis("records", "list", "-o", "json"))
        self.nebis("records", "purge", record["id"], "--reason", "test", "--yes")
        self.assertEqual(self.redis_keys("purged:idempotent:*"), [])
        self.assert_fresh(self.post())

    def test_a_new_prefix_on_a_redis_store_is_refused_until_it_is_accepted(self):
        self.start(top=self.top("redis", table_name="prefixed"))
        first = self.assert_fresh(self.post())
        prefixed = self.top("redis", table_name="prefixed", key_prefix="shop:")
        self.assertIn("without a key prefix", self.refused_start(top=prefixed))
        self.assert_replay(self.post(), first)
        self.nebis("config", "accept", "default")
        self.restart(top=prefixed)
        self.assert_fresh(self.post())


if __name__ == "__main__":
    main()
