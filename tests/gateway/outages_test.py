#!/usr/bin/env python3
"""Late responses, TLS failures, changed files, and a start, reload or stop while the store is down."""
import json
import signal
import ssl
import subprocess

from pki import Certificate
from support import HERE, NEBIS, GatewayTest, eventually, main, route
from wire import PATIENCE



class LateResponses(GatewayTest):
    def test_late_response_is_recorded(self) -> None:
        self.start(routes={"orders": route(timeout_millis=200)})
        gate, client = self.hold(), self.begin()
        self.assert_problem(client.response(), 504, "upstream-timeout")
        self.assertEqual(client.rest(), b"")
        self.assert_problem(self.post(), 409, "in-progress")
        gate.set()
        again = self.settled()
        self.assertEqual((again.get("Idempotency-Replayed"), again.json()), ("true", {"run": 1}))
        eventually(lambda: (504, "fresh") in [(line["status"], line["outcome"]) for line in self.gateway.access_log(3)],
                   "the line of the first request")

    def test_wait_has_a_limit(self) -> None:
        self.start(upstreams={"default": {"urls": self.service.url, "timeout_millis": 100,
                                          "late_response_millis": 100}})
        self.hold()
        self.assert_problem(self.post(), 504, "upstream-timeout")
        self.assert_problem(self.settled(), 409, "outcome-unknown")


class Tls(GatewayTest):
    def setUp(self) -> None:
        super().setUp()
        self.authority = Certificate(self.folder, "ca")
        self.context = Certificate(self.folder, "local", self.authority).server_context()

    def start_with(self, **settings: str) -> None:
        self.service = self.serve(tls=self.context)
        self.start(upstreams={"default": {"urls": self.service.url, "ca_file": self.authority.file, **settings}})

    def test_refused_client_certificate_releases_the_key(self) -> None:
        self.context.verify_mode = ssl.CERT_REQUIRED
        self.context.load_verify_locations(self.authority.file)
        foreign = Certificate(self.folder, "foreign")
        for settings in ({}, {"cert_file": foreign.file, "key_file": foreign.key}):
            self.start_with(**settings)
            for _ in range(30):
                self.assert_problem(self.post(), 502, "upstream-unreachable")
            self.assert_runs(0)

    def test_body_without_a_length_needs_close_notify(self) -> None:
        self.start_with()
        data = b"HTTP/1.1 200 OK\r\n\r\nhalf"
        self.service.handler = lambda connection, _: connection.send(data).close()
        self.begin()
        self.assert_problem(self.settled(), 409, "outcome-unknown")
        self.assertEqual(self.get().body, b"half")
        self.service.handler = lambda connection, _: connection.send(data).socket.unwrap()
        first = self.assert_fresh(self.post("k2"), 200)
        self.assert_replay(self.post("k2"), first)

    def test_mounted_files_are_found_and_watched(self) -> None:
        def mount(name: str) -> None:
            """Replaces the folder as Kubernetes does."""
            (etc / name).mkdir()
            Certificate(etc / name, "tls", self.authority, f"DNS:localhost,DNS:{name}")
            (etc / "next").symlink_to(name)
            (etc / "next").rename(etc / "data")

        def install(upstream: str) -> None:
            self.configure(upstream=upstream, tls={"cert_file": "data/tls.pem", "key_file": "data/tls.key"})
            (self.folder / "nebis.yaml").rename(etc / "nebis.yaml")

        def is_renewed() -> bool:
            with self.gateway.connect() as connection:
                return ("DNS", "second") in connection.socket.getpeercert()["subjectAltName"]
        etc, other = self.folder / "etc", self.serve()
        etc.mkdir()
        mount("first")
        install(self.service.url)
        self.launch("--config", "etc/nebis.yaml").tls = self.authority.client_context()
        mount("second")
        eventually(is_renewed, "the new certificate")
        install(other.url)
        eventually(lambda: self.get() and other.runs, "the new upstream")


class StoreDown(GatewayTest):
    def setUp(self) -> None:
        super().setUp()
        self.servers = self.spawn([HERE.parents[1] / "tools/servers", "up", "--strict", "postgres"], text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        address = self.servers.stdout.readline().split()[1]
        self.assertEqual(self.servers.stdout.readline(), "ready\n")
        self.sources = {"primary": {"url": f"postgres://app:app-secret@{address}/postgres", "create_schema": True},
                        "other": {"driver": "sqlite", "path": "other.db", "create_schema": True}}

    def postgres(self, command: str) -> None:
        print(command, "postgres", file=self.servers.stdin, flush=True)
        self.assertRegex(self.servers.stdout.readline(), "^ok")

    def test_serves_until_the_store_is_back(self) -> None:
        top = {"datasources": self.sources}
        routes = {"orders": route(), "likes": route("/likes", "api-key", on_store_failure="allow"),
                  "other": route("/other", on_store_failure="allow", datasource_name="other")}
        self.start(top=top, routes=routes)
        first = self.assert_fresh(self.post())
        self.postgres("stop")
        eventually(lambda: self.gateway.admin("/healthz").body == b"ok\nprimary: unavailable\n", "the outage")
        self.gateway.stop()

        top["limits"] = {"start_timeout_millis": 2000}
        self.configure(top=top, routes=routes, requires="store")
        self.assertEqual(self.run_program(NEBIS, "gateway", "--config", "nebis.yaml").returncode, 6)
        changed = self.start(top=top, routes=routes | {"orders": route(key_from_header="X-Other")}, watch_files=False)
        self.start(top=top, routes=routes)
        self.assertTrue(self.gateway.reload())
        self.assert_fresh(self.get())
        for key in range(20):
            self.assertEqual([self.post(key, target=path).status for path in ("/orders", "/other")], [503, 503])
        self.assertEqual(self.post(target="/likes").status, 401)
        like = self.assert_fresh(self.post(target="/likes", headers={"X-Api-Key": "ada"}))
        self.assertEqual(like.get("Idempotency-Status"), "unprotected")
        self.assertEqual(self.gateway.admin("/healthz").status, 200)

        self.postgres("start")
        eventually(lambda: "the store is connected" in self.gateway.log(), "the store")
        self.assert_replay(self.post(), first)
        self.assertEqual(self.gateway.admin("/healthz").body, b"ok\n")
        self.assertEqual(changed.process.wait(PATIENCE), 5, "the changed key rule is still refused")
        self.assert_runs(3)

    def test_a_stop_stores_results_until_its_deadline_and_names_the_rest(self) -> None:
        top = {"datasources": self.sources, "lock_expire_millis": "60s", "limits": {"drain_timeout_millis": 1}}
        gate = self.hold()
        hasty = self.start(top=top, drain_timeout_millis=100, watch_files=False)
        lost = self.begin("secret-key")
        [record] = json.loads(self.run_program(NEBIS, "records", "list", "--json").stdout)
        patient = self.start(top=top, drain_timeout_millis="10m")
        kept = self.begin()
        self.postgres("stop")
        patient.process.terminate()
        gate.set()
        first = self.assert_fresh(kept.response())
        self.assert_fresh(lost.response())
        kept.close()

        hasty.process.terminate()
        self.assertEqual(hasty.process.wait(PATIENCE), 6)
        [line] = [json.loads(line) for line in hasty.log().splitlines() if "gave up" in line]
        self.assertEqual((line["level"], line["outcome"], line["status"]), ("error", "SUCCESS", 201))
        self.assertIn(record["id"], line["detail"])
        self.assertNotIn("secret-key", hasty.log())

        # Without the clients, it tries four times a second. That outlasts every other wait of a stop.
        failures = 'nebis_finish_failures_total{operation="default"}'
        eventually(lambda: patient.metric(failures) > 20, "further tries")
        self.postgres("start")
        self.assertEqual(patient.process.wait(PATIENCE), 0)
        self.start(top=top)
        self.assert_replay(self.post(), first)

    def test_a_reload_applies_at_once_or_when_the_store_is_back(self) -> None:
        top, moved = {"datasources": self.sources}, self.serve()
        self.start(top=top, routes={"orders": route()}, watch_files=False)
        first = self.assert_fresh(self.post())
        self.postgres("stop")
        self.configure(top=top, routes={"orders": route()}, watch_files=False, upstream=moved.url)
        self.assertTrue(self.gateway.reload())
        self.assert_fresh(self.get())
        self.assertEqual(moved.runs, 1)

        routes = {"orders": route(), "refunds": route("/refunds")}
        self.configure(top=top, routes=routes, watch_files=False, upstream=moved.url)
        self.assertFalse(self.gateway.reload())
        (self.folder / "nebis.yaml").write_text("nebis: [")  # nobody has asked for this one
        self.postgres("start")
        eventually(lambda: self.gateway.log().count("configuration reloaded") == 2, "the second reload")
        self.assertEqual(self.gateway.metric("nebis_gateway_last_reload_successful"), 1)
        self.assert_replay(self.post(), first)
        self.gateway.stop()

        # The store has learned the new address, or it would take this gateway for another service.
        self.start(top=top, routes=routes, watch_files=False, upstream=moved.url, drain_timeout_millis=100)
        self.postgres("pause")
        self.gateway.process.send_signal(signal.SIGHUP)
        self.gateway.stop()
        self.postgres("resume")

    def test_starts_without_another_data_source(self) -> None:
        self.postgres("stop")
        sources = {"primary": self.sources["other"], "other": self.sources["primary"]}
        self.start(top={"datasources": sources, "limits": {"start_timeout_millis": 2000}},
                   routes={"orders": route(datasource_name="other"),
                           "likes": route("/likes", on_store_failure="allow")})
        self.assert_fresh(self.get())
        self.assertEqual([self.post(target=path).status for path in ("/orders", "/likes")], [503, 503])
        self.postgres("start")
        eventually(lambda: self.post().status == 201, "the store")


if __name__ == "__main__":
    main()
