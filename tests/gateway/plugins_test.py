#!/usr/bin/env python3
"""Plug-ins: each kind on a route, the example, and files that cannot be loaded."""
import json
import os
import shutil
import subprocess

from support import HERE, NEBIS, GatewayTest, eventually, main, order, route

ROOT = HERE.parents[1]
EXAMPLE = ROOT / "examples/plugin"
ENTRY = "#include <nebis/plugin.h>\nconst nebis_plugin* nebis_plugin_entry(void) { %s }\n"


class Plugins(GatewayTest):
    def build(self, source, name="plugin.so"):
        subprocess.run(["cc", "-shared", "-fPIC", "-fvisibility=hidden", "-std=gnu99", "-Wall", "-Wextra", "-Wpedantic",
                        "-Werror", f"-I{ROOT}/bindings/c/include", "-xc", "-", "-o", self.folder / name],
                       input=source, text=True, check=True)
        return self.folder / name

    def start_with(self, store="memory", **settings):
        self.build((HERE / "programs/plugin.c").read_text())
        self.plugins = {"mine": {"path": "plugin.so", "settings": {"label": 1.50}}}
        self.start(top={"plugins": self.plugins}, store=store, threads=1, routes={"pay": route(**settings)})

    def nebis(self, *arguments, code=0):
        result = self.run_program(NEBIS, *arguments)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def assert_refused(self, plugin, *words, **settings):
        self.configure(top={"plugins": {"mine": plugin}}, routes={"pay": route(**settings)})
        for command in ["config", "check"], ["gateway"]:
            output = self.nebis(*command, "--config", "nebis.yaml", code=5)
            for word in "nebis.yaml:", *words:
                self.assertIn(word, output)

    def leave_unknown(self, *keys):
        self.answer(504, {})
        for key in keys:
            self.assertEqual(self.post(key).status, 504)
        self.service.handler = self.service.create

    def test_the_example_makes_the_keys_of_one_route(self):
        self.build((EXAMPLE / "biz_seq_no.c").read_text(), "biz_seq_no.so")
        shutil.copy(EXAMPLE / "nebis.yaml", self.folder)
        self.launch("--config", "nebis.yaml", "--listen", "127.0.0.1:0", "--upstream", self.service.url)
        body, login = b'{"bizSeqNo":"R-1"}', {"Authorization": "Bearer a"}
        first = self.assert_fresh(self.post(None, body, login, "/refunds"))
        self.assert_replay(self.post("ignored", body, login, "/refunds"), first)
        self.assertEqual(self.service.last.get("Idempotency-Key"), "R-1")
        self.assert_fresh(self.post(None, body, login | {"X-Biz-Seq-No": "R-2"}, "/refunds"))
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        self.assert_fresh(self.post(None, b"bizSeqNo=R-3", login | form, "/refunds"))
        missing = self.post(None, b"{}", login, "/refunds")
        self.assert_problem(missing, 400, "key-missing")
        self.assertIn(b"send bizSeqNo", missing.body)
        self.assert_problem(self.post(None, body, login), 400, "key-missing")
        self.assert_runs(3)
        (self.folder / "request.http").write_bytes(order(None, body, login, "/refunds"))
        self.assertEqual(json.loads(self.nebis("key", "explain", "request.http", "-o", "json"))["key"], "R-1")

    def test_a_request_without_a_generated_key_does_not_run(self):
        self.start_with(paths="/orders/{id}", key_generator="mine")
        first = self.assert_fresh(self.post(None, target="/orders/7"))
        self.assert_replay(self.post(None, target="/orders/7"), first)
        self.assert_problem(self.post(None, target="/orders/8?fail"), 503, "unavailable")
        self.assert_problem(self.post(None, target="/orders/8?blank"), 400, "key-missing")
        self.assertIn(b"/absent", self.post(None, target="/orders/8?field").body)
        self.assert_runs(1)

    def test_a_producer_answers_duplicates_unless_its_response_is_invalid(self):
        self.start_with(duplicate_handler="return", response_producer="mine")
        self.hold()
        self.begin()
        response = self.post()
        self.assertEqual((response.status, response.get("Content-Type"), response.body),
                         (202, "text/plain", b"1.5 pay 2 /orders"))
        for header in "Bad-Status", "Bad-Header":
            self.assert_problem(self.post(headers={header: "1"}), 409, "in-progress")

    def test_a_classifier_releases_a_key(self):
        self.start_with(exception_classifier="mine")
        self.answer(502, {})
        self.assertEqual(self.post("released").status, 502)
        self.leave_unknown("kept")
        self.assert_fresh(self.settled("released"))
        self.assertEqual(self.settled("kept").problem, "outcome-unknown")

    def test_a_resolver_settles_records_for_duplicates(self):
        self.start_with(outcome_resolver="mine", on_unknown="ask")
        self.leave_unknown("paid", "refused", "lost", "open", "no-response")
        paid = self.settled("paid")
        self.assertEqual((paid.status, paid.body), (201, b"duplicate"))
        self.assertEqual(self.settled("refused").status, 402)
        self.assert_fresh(self.settled("lost"))
        for key in "open", "no-response":
            self.assertEqual(self.settled(key).problem, "outcome-unknown")
        self.assert_runs(6)

    def test_a_resolver_answers_an_operator(self):
        self.start_with("sqlite", outcome_resolver="mine", on_unknown="ask")
        self.leave_unknown("paid")
        record, = eventually(lambda: [one for one in json.loads(self.nebis("records", "list", "-o", "json"))
                                      if one["has_resolver"]], "the gateway to announce its resolver")
        self.nebis("records", "ask", record["id"], "--reason", "test", "--yes")
        self.assertEqual(self.post("paid").body, b"operator")

    def test_a_slow_resolver_does_not_stop_other_requests(self):
        self.start_with(outcome_resolver="mine", on_unknown="ask")
        self.leave_unknown("paid")
        (self.folder / "hold").touch()
        self.addCleanup((self.folder / "hold").unlink, missing_ok=True)
        waiting = self.connect().send(order("paid"))
        eventually((self.folder / "asked").exists, "the question")
        self.assert_fresh(self.post("other"))
        (self.folder / "hold").unlink()
        self.assertEqual(waiting.response().body, b"duplicate")

    def test_a_reload_selects_loaded_plugins_and_names_those_that_need_a_restart(self):
        self.start_with()
        routes = {"pay": route(), "ship": route("/ship/{id}", key_generator="mine")}
        self.configure(top={"plugins": self.plugins}, threads=1, routes=routes)
        self.assertTrue(self.gateway.reload())
        self.assertNotIn("need a restart", self.gateway.log())
        first = self.assert_fresh(self.post(None, target="/ship/1"))
        routes["new"] = route("/new", key_generator="late")
        self.configure(top={"plugins": self.plugins | {"late": {"path": "plugin.so"}}}, threads=1, routes=routes)
        self.assertFalse(self.gateway.reload())
        self.assertRegex(self.gateway.log(), r"settings need a restart.*plugins\.late\.path")
        self.assert_replay(self.post(None, target="/ship/1"), first)

    def test_each_open_is_closed_and_settings_are_masked(self):
        self.start_with(paths="/orders/{id}", key_generator="mine")
        self.assert_fresh(self.post(None, target="/orders/7"))
        self.gateway.stop()
        self.assertIn('plugins.mine.settings.label: "********"', self.nebis("config", "show"))
        events = (self.folder / "lifetime").read_text().split()
        self.assertEqual(events.count("open"), events.count("close"))

    def test_unusable_files_are_refused_at_start_up(self):
        good = self.build((EXAMPLE / "biz_seq_no.c").read_text()).read_bytes()
        (self.folder / "text.so").write_text("not a library")
        (self.folder / "riscv.so").write_bytes(good[:18] + b"\xf3\x00" + good[20:])
        (self.folder / "cut.so").write_bytes(good[:5000])
        os.mkfifo(self.folder / "pipe.so")
        self.build("int other;", "other.so")
        self.build(ENTRY % "return 0;", "null.so")
        self.build(ENTRY % "static nebis_plugin p = {.version = 2}; return &p;", "newer.so")
        self.build(ENTRY % "static nebis_plugin p = {.version = 1}; return &p;", "empty.so")
        self.build(ENTRY % "nebis_version(); return 0;", "linked.so")
        for path, words in {"absent.so": "No such file", "libc.so.6": "No such file", ".": "is a folder",
                            "pipe.so": "cannot be read", "text.so": "not a Linux shared library", "cut.so": "truncated",
                            "riscv.so": "was built for 64-bit ELF machine 243", "null.so": "returned null",
                            "other.so": "does not export nebis_plugin_entry", "empty.so": "provides no extension",
                            "newer.so": "has plug-in version 2, but this Nebis supports version 1",
                            "linked.so": "undefined symbol: nebis_version"}.items():
            with self.subTest(path):
                self.assert_refused({"path": path}, "plugins.mine.path", words)

    def test_an_exception_from_open_is_a_configuration_error(self):
        source = "#include <stdexcept>\n" + ENTRY % """
            static nebis_plugin p{1, [](nebis_host*, void**) -> nebis_status { throw std::runtime_error("no file"); }};
            p.generate_key = [](void*, nebis_host*, const nebis_request*) { return NEBIS_OK; };
            return &p;"""
        subprocess.run(["c++", "-shared", "-fPIC", f"-I{ROOT}/bindings/c/include", "-xc++", "-", "-o", "plugin.so"],
                       input=source, text=True, cwd=self.folder, check=True)
        self.assert_refused({"path": "plugin.so"}, "plugins.mine: the plug-in failed to open: no file")

    def test_wrong_settings_are_refused_at_start_up(self):
        self.build((EXAMPLE / "biz_seq_no.c").read_text())
        plugin = {"path": "plugin.so"}
        self.assert_refused({"settings": {"field": "/a"}}, "has no path")
        self.assert_refused(plugin | {"settings": {"field": "a"}}, "field must be a JSON pointer")
        self.assert_refused(plugin | {"settings": {"feild": "/a"}}, "settings.feild", "it reads: field")
        self.assert_refused(plugin, "'mine' is not registered", "load a plug-in", exception_classifier="mine")
        self.assert_refused(plugin, "remove one of them", outcome_resolver="mine", resolver_url=self.service.url)


if __name__ == "__main__":
    main()
