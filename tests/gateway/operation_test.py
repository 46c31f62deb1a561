#!/usr/bin/env python3
"""Checking a configuration, signals, the admin listener and the access log."""
import json
import os
import signal
import socket

from support import NEBIS, GatewayTest, eventually, free_port, main, order, route
from wire import PATIENCE, Connection, request


class Checking(GatewayTest):
    def check(self):
        return self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml")

    def test_valid_file_opens_no_store_and_no_port(self):
        self.configure(store="sqlite", listen=f"127.0.0.1:{self.serve().port}", routes={"orders": route()})
        result = self.check()
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("configuration ok", result.stdout + result.stderr)
        self.assertEqual([file.name for file in self.folder.iterdir()], ["nebis.yaml"])

    def test_errors_name_the_place_and_the_key(self):
        def orders(**settings):
            return {"routes": {"orders": route(**settings)}}
        for word, settings in [
            ("lisen", {"lisen": ":1"}), ("listen", {"listen": "nowhere"}), ("threads", {"threads": 0}),
            ("upstream", {"upstream": "ftp://127.0.0.1"}), ("upstream", {"upstream": "http://127.0.0.1:1/base?a=b"}),
            ("trusted-proxies", {"trusted_proxies": "127.0.0.0/33"}), ("cert-file", {"tls": {"cert_file": "absent"}}),
            ("headers.key", {"headers": {"key": "two words"}}), ("caller", {"routes": {"orders": {"paths": "/a"}}}),
            ("caller", orders(caller="absent")), ("upstream", orders(upstream="absent")), ("paths", orders(paths="a")),
            ("paths", orders(paths="/**/a")), ("key-expression", orders(key_expression="#request.(")),
            ("keep-statuses", orders(keep_statuses="99")), ("upgrades", {"upgrades": "h2c"}),
            ("resolver-url", orders(resolver_url="nowhere")), ("on-unknown", orders(on_unknown="ask")),
            ("mode", orders(mode="atomic")), ("statuses", orders(keep_statuses="500", release_statuses="500")),
            ("own address", {"listen": ":3000", "upstream": "localhost:3000"}),
            ("trusted-proxies", orders(caller="trusted-header")),
            ("second", {"routes": {"first": route(), "second": route()}}),
            ("issuer", {"callers": {"jwt": {"audience": "a", "jwks_url": "https://127.0.0.1"}},
                        **orders(caller="jwt")}),
        ]:
            with self.subTest(settings):
                self.configure(**settings)
                result = self.check()
                self.assertEqual(result.returncode, 5, result.stderr)
                self.assertIn(word, result.stderr)
                self.assertRegex(result.stderr, r"nebis\.yaml:\d+")

    def test_token_path_needs_a_signing_key(self):
        self.configure(routes={"orders": route(token_path="/token")})
        result = self.check()
        self.assertEqual(result.returncode, 5)
        self.assertIn("token.keys", result.stderr)

    def test_identity_header_has_one_source(self):
        self.configure(trusted_proxies="127.0.0.1", callers={"forward-auth": {"url": self.service.url}},
                       routes={"orders": route(caller="trusted-header"), "pay": route("/pay", "forward-auth")})
        result = self.check()
        self.assertEqual(result.returncode, 5)
        self.assertIn("X-Forwarded-User", result.stderr)

    def test_no_upstream(self):
        result = self.run_program(NEBIS, "gateway", "--listen", "127.0.0.1:0")
        self.assertEqual(result.returncode, 5)
        self.assertIn("--upstream", result.stderr)

    def test_port_in_use(self):
        taken = self.serve().port
        for option in ("listen", "admin"):
            self.configure(**{option: f"127.0.0.1:{taken}"})
            result = self.run_program(NEBIS, "gateway", "--config", "nebis.yaml")
            self.assertEqual(result.returncode, 6, result.stderr)
            self.assertIn(str(taken), result.stderr)

    def test_config_command(self):
        self.configure(credential_secret="do-not-show-this-secret", routes={"orders": route(wait_millis=1234)})
        self.assertEqual(self.run_program(NEBIS, "config", "check", "--config", "nebis.yaml").returncode, 0)
        bad = self.run_program(NEBIS, "config", "check", "--config", "nebis.yaml", "--set",
                               "gateway.routes.orders.paths=a")
        self.assertEqual(bad.returncode, 5)
        shown = self.run_program(NEBIS, "config", "show", "--config", "nebis.yaml", "--set",
                                 "gateway.threads=77").stdout
        for text in ("1234", "77", self.service.url):
            self.assertIn(text, shown)
        self.assertNotIn("do-not-show", shown)
        self.assertIn("jwks-url", json.dumps(json.loads(self.run_program(NEBIS, "config", "schema").stdout)))

    def test_flag_beats_environment_beats_file(self):
        self.configure(headers={"key": "X-File", "fencing_token": "X-File-Fence"}, upstream=self.serve().url)
        self.launch("--config", "nebis.yaml", "--set", "gateway.headers.key=X-Flag", "--upstream", self.service.url,
                    environment={"NEBIS__IDEMPOTENT__GATEWAY__HEADERS__KEY": "X-Variable",
                                 "NEBIS__IDEMPOTENT__GATEWAY__HEADERS__FENCING_TOKEN": "X-Variable-Fence"})
        self.post()
        self.assertTrue(self.service.last.get("X-Flag") and self.service.last.get("X-Variable-Fence"))


class Reloading(GatewayTest):
    def change(self, **settings):
        self.configure(**settings)
        return self.gateway.reload()

    def test_routes_upstreams_and_operations(self):
        self.start(routes={"orders": route()})
        connection = self.connect()
        first = connection.send(order()).response()
        other = self.serve()
        self.assertTrue(self.change(upstream=other.url,
                                    routes={"orders": route(key_required=False), "pay": route("/pay")}))
        self.assertEqual(self.gateway.metric('nebis_gateway_reloads_total{result="ok"}'), 1)
        self.assert_replay(connection.send(order()).response(), first)
        self.assert_fresh(connection.send(order(None)).response())
        self.assert_problem(connection.send(order(None, target="/pay")).response(), 400, "key-missing")
        self.assertEqual((self.service.runs, other.runs), (1, 1))

    def test_running_request_survives_the_removal_of_its_route(self):
        self.start(routes={"orders": route()})
        gate = self.hold()
        connection = self.begin()
        self.assertTrue(self.change(routes={"pay": route("/pay"), "default": {"protect": False}}))
        self.assertTrue(self.change(routes={"orders": route(wait_millis=77)}))
        self.assert_problem(self.post(), 409, "in-progress")
        gate.set()
        first = self.assert_fresh(connection.response())
        self.assert_replay(self.post(), first)

    def test_bad_file_keeps_the_old_configuration(self):
        self.start(routes={"orders": route()})
        first = self.post()
        self.assertFalse(self.change(routes={"orders": route(key_required=False), "pay": route("/pay", "absent")}))
        (self.folder / "nebis.yaml").write_text("nebis: [")
        self.assertFalse(self.gateway.reload())
        (self.folder / "nebis.yaml").unlink()
        self.assertFalse(self.gateway.reload())
        self.assertEqual(self.gateway.metric('nebis_gateway_reloads_total{result="failed"}'), 3)
        self.assertEqual(self.gateway.metric("nebis_gateway_last_reload_successful"), 0)
        self.assert_replay(self.post(), first)
        self.assert_problem(self.post(None), 400, "key-missing")
        self.assertTrue(self.change(routes={"orders": route()}))
        self.assertEqual(self.gateway.metric("nebis_gateway_last_reload_successful"), 1)

    def test_change_that_would_make_old_keys_new_is_refused(self):
        self.start(routes={"orders": route()})
        first = self.post()
        for changed in (route(caller="api-key"), route(key_expression="#request.item"), route(hosts="shop.test")):
            with self.subTest(changed):
                self.assertFalse(self.change(routes={"orders": changed}))
                self.assert_replay(self.post(), first)
        self.assert_logged("accept-key-rule")

    def test_setting_that_needs_a_restart(self):
        self.start()
        self.assertTrue(self.change(threads=3))
        self.assertRegex(self.gateway.log(), "settings need a restart.*threads")
        self.assert_fresh(self.post())


class Stopping(GatewayTest):
    def refuses(self, port=None):
        with socket.socket() as sock:
            return sock.connect_ex(("127.0.0.1", port or self.gateway.port)) != 0

    def test_running_requests_finish(self):
        for number in (signal.SIGTERM, signal.SIGINT):
            self.start(store="sqlite")
            idle = self.connect()
            idle.send(request("GET", "/")).response()
            gate = self.hold()
            running = [self.begin(key) for key in (f"{number}", None)]
            self.begin(f"left-{number}").close()
            self.gateway.process.send_signal(number)
            eventually(self.refuses, "the listener to close")
            self.assertEqual(idle.rest(), b"")
            gate.set()
            first, passed = (self.assert_fresh(connection.response()) for connection in running)
            self.assertEqual((first.get("Connection"), passed.get("Connection")), ("close", "close"))
            for connection in (idle, *running):
                connection.close()
            self.assertEqual(self.gateway.process.wait(30), 0)
            self.start(store="sqlite")
            self.assert_replay(self.post(f"{number}"), first)
            self.assertEqual(self.post(f"left-{number}").get("Idempotency-Replayed"), "true")

    def test_notice_and_a_second_signal(self):
        self.start(drain_notice_millis="10m")
        self.gateway.process.terminate()
        eventually(lambda: self.gateway.admin("/healthz").status == 503, "the notice")
        self.assertIn(b"stopping", self.gateway.admin("/healthz").body)
        self.assertEqual(self.gateway.admin("/livez").status, 200)
        self.assert_fresh(self.post())
        self.gateway.stop()

    def test_log_that_nobody_reads(self):
        port = free_port()
        self.configure(store="sqlite", listen=f"127.0.0.1:{port}", access_log="stderr")
        unread, log = os.pipe()
        self.addCleanup(os.close, unread)
        self.addCleanup(os.close, log)
        process = self.spawn([NEBIS, "gateway", "--config", "nebis.yaml"], stderr=log)
        self.addCleanup(process.kill)
        self.wait_for_port(port)
        filler = os.open(f"/proc/self/fd/{log}", os.O_WRONLY | os.O_NONBLOCK)  # the gateway's descriptor still blocks
        self.addCleanup(os.close, filler)
        with self.assertRaises(BlockingIOError):
            while True:
                os.write(filler, b"\n")
        gate = self.hold()
        with Connection(socket.create_connection(("127.0.0.1", port), PATIENCE)) as running:
            running.send(order())
            eventually(lambda: self.service.runs, "the request to reach the service")
            process.terminate()
            eventually(lambda: self.refuses(port), "the listener to close")
            gate.set()
            first = self.assert_fresh(running.response())
        self.assertEqual(process.wait(PATIENCE), 0)
        self.start(store="sqlite")
        self.assert_replay(self.post(), first)

    def test_request_that_is_cut_off_becomes_unknown(self):
        self.start(store="sqlite", drain_timeout_millis=200)
        self.hold()
        self.begin()
        self.gateway.process.terminate()
        self.assertEqual(self.gateway.process.wait(PATIENCE), 6)
        self.assertRegex(self.gateway.log(), "gave up on requests that the upstream .*record ids: [0-9a-f]{16}")
        self.start(store="sqlite")
        self.assert_problem(self.post(), 409, "outcome-unknown")
        self.assert_runs(1)


class Observing(GatewayTest):
    def test_admin_listener_is_separate(self):
        self.start()
        self.assertEqual([self.gateway.admin(path).status for path in ("/healthz", "/livez", "/orders")],
                         [200, 200, 404])
        self.assert_runs(0)
        self.assert_fresh(self.get("/metrics"))
        for body in (b"1", b"1", b"2"):
            self.post("k1", body)
        eventually(lambda: [self.gateway.metric(f'nebis_gateway_requests_total{{class="{name}"}}')
                            for name in ("2xx", "4xx")] == [3, 1], "the counters")
        self.assertIn(b"\nnebis_requests_total{", self.gateway.admin("/metrics").body)

    def test_access_log(self):
        self.start()
        headers = {"Authorization": "Bearer hush", "Cookie": "a=hush", "traceparent": f"00-{'a1' * 16}-{'b2' * 8}-01"}
        connection = self.connect()
        responses = [connection.send(order(key, body, headers, "/orders?token=hush")).response()
                     for key, body in (("hush", b'"hush"'), ("hush", b'"hush"'), ("hush", b"2"), (None, b"3"))]
        self.service.handler = lambda connection, _: connection.reset()
        connection.send(order("hush-2", b'"hush"', headers, '/a"\xff?hush')).response()
        lines = self.gateway.access_log(5)
        self.assertEqual([(line["status"], line["outcome"]) for line in lines[:4]],
                         [(201, "fresh"), (201, "replayed"), (422, "mismatch"), (201, "passed")])
        expected = {"peer": "127.0.0.1", "method": "POST", "path": "/orders", "route": "default", "trace_id": "a1" * 16,
                    "request_id": responses[2].get("X-Request-Id")}
        self.assertEqual({name: lines[2][name] for name in expected}, expected)
        self.assertLessEqual({"ts", "duration_ms", "sent_bytes"}, set(lines[2]))
        self.gateway.stop()
        self.assertNotIn("hush", json.dumps(lines) + self.gateway.log())

    def test_access_log_file_is_reopened(self):
        self.start(access_log="access.log")
        current, rotated = self.folder / "access.log", self.folder / "access.log.1"
        self.get("/before")
        eventually(lambda: "/before" in current.read_text(), "the first line")
        current.rename(rotated)
        self.assertTrue(self.gateway.reload())
        self.get("/after")
        self.gateway.stop()
        self.assertEqual([json.loads(file.read_text())["path"] for file in (rotated, current)], ["/before", "/after"])
        self.assertEqual([file.stat().st_mode & 0o777 for file in (rotated, current)], [0o600, 0o600])

    def test_access_log_that_cannot_be_written_stops_no_request(self):
        self.start(access_log="/dev/full")
        self.assert_fresh(self.post())
        eventually(lambda: self.gateway.metric("nebis_gateway_access_log_dropped_total") == 1, "the dropped line")

    def test_no_access_log(self):
        self.start(access_log="none")
        self.get()
        self.gateway.stop()
        self.assertEqual((self.gateway.output / "out").read_text(), "")


if __name__ == "__main__":
    main()
