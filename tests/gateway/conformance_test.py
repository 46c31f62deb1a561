#!/usr/bin/env python3
"""`nebis conformance` against our gateway, and against servers that each break one rule."""
import collections
import itertools
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from support import NEBIS, GatewayTest, main, route

CALLERS = ["-H", "Authorization: ann", "--other-credential", "Authorization: bob"]
EVERYTHING = [*CALLERS, "--failing-body", "fail"]


class Shop(ThreadingHTTPServer):
    """Follows the draft except for its flaws. From the third copy on, a request counts as overlapping the first, so
    that no verdict depends on timing."""

    request_queue_size = 32

    def __init__(self, flaws):
        super().__init__(("127.0.0.1", 0), Handler)
        self.flaws, self.lock, self.ids = flaws, threading.Lock(), itertools.count()
        self.records, self.copies = {}, collections.Counter()

    def execute(self, key, body):
        if "unique-logins" in self.flaws and any(body == known for known, _ in self.records.values()):
            return 409, "the login is taken"
        text = "ok" if "constant" in self.flaws else key if "echoes" in self.flaws else next(self.ids)
        if "escapes" in self.flaws:
            text = f"\x1b[2J\x9b\xff\n{text}"
        return 500 if body == b"fail" else 422 if body == b"invalid" else 201, str(text)

    def answer(self, caller, field, body):
        flaws = self.flaws
        error = "no" if "no-links" in flaws else "see https://shop.example/keys"
        if "limited" in flaws:
            return 429, error
        if caller is None and "login" in flaws:
            return 401, error
        if "unprotected" in flaws or ("ignores-quoted" in flaws and '"' in field):
            return self.execute(field.strip('"'), body)
        if not field or field.count('"') == 1 or ("refuses-quoted" in flaws and '"' in field):
            return 403 if not field and "missing-403" in flaws else 400, error
        key = ("" if "shared" in flaws else caller, body if "by-body" in flaws else field.strip('"'))
        self.copies[key, caller, body] += 1
        if key not in self.records:
            result = self.execute(field.strip('"'), body)
            if result[0] != 500 or "forgets-errors" not in flaws:
                self.records[key] = body, result
            return result
        if self.records[key][0] != body and "ignores-body" not in flaws:
            if "relents" in flaws and self.copies[key, caller, body] > 1:
                return self.execute(field, body)
            return 409 if "mismatch-409" in flaws else 422, error
        if self.copies[key, caller, body] > 2 and not flaws & {"waits", "by-body"}:
            return self.execute(field, body) if "races" in flaws else (423 if "locked" in flaws else 409, error)
        return *self.records[key][1], "marks" in flaws


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with self.server.lock:
            status, text, *marked = self.server.answer(self.headers["Authorization"],
                                                       self.headers.get("Idempotency-Key", ""), body)
        self.send_response(status)
        if any(marked):
            self.send_header("Idempotency-Replayed", "true")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode("latin-1"))

    def log_message(self, *_):
        pass


class Conformance(GatewayTest):
    def shop(self, *flaws):
        server = self.enterContext(Shop(set(flaws)))
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        self.addCleanup(server.shutdown)
        self.last_shop = server
        return f"http://127.0.0.1:{server.server_port}/orders"

    def conformance(self, *arguments):
        return self.run_program(NEBIS, "conformance", *arguments)

    def score(self, url, *arguments):
        """Returns the exit code, and the ids of the chosen profile's rules for each result."""
        done = self.conformance(url, "-o", "json", *arguments)
        self.assertTrue(done.stdout, done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual(report["conforms"], done.returncode == 0)
        results = collections.defaultdict(set)
        for rule in report["profiles"][report["profile"]]["rules"]:
            results[rule["result"]].add(rule["id"])
        return done.returncode, results

    def test_the_demo_conforms(self):
        url = self.launch("--demo", "--listen", "127.0.0.1:0").url + "/orders"
        code, results = self.score(url, *CALLERS, "--failing-body", '{"quantity":0}')
        self.assertEqual((code, results["fail"]), (0, set()))
        self.assertLessEqual({"quoted-key", "replay", "error-replay", "mismatch", "other-caller"}, results["pass"])
        self.assertIn("missing-key", results["not testable"])

    def test_the_wire_profiles_conform_only_to_their_own_rules(self):
        url = self.start(routes={name: route(f"/{name}", wire_profile=name) for name in ("ietf", "stripe")}).url
        for name, other, rule in [("ietf", "stripe", "missing-key"), ("stripe", "ietf", "replayed-header")]:
            code, results = self.score(f"{url}/{name}", "--profile", name)
            self.assertEqual((code, results["fail"]), (0, set()), name)
            self.assertLessEqual({"replay", "mismatch", rule}, results["pass"])
            self.assertEqual(self.score(f"{url}/{name}", "--profile", other)[0], 1)

    def test_a_correct_server_passes_all_that_can_be_observed(self):
        code, results = self.score(self.shop(), *EVERYTHING)
        self.assertEqual((code, results["fail"], results["not testable"]), (0, set(), {"published-policy"}))

    def test_a_unique_field_can_differ_for_each_key(self):
        self.assertIn("write {unique}", self.conformance(self.shop("unique-logins")).stdout)
        code, results = self.score(self.shop("unique-logins"), "--body", "a{unique}", "--other-body", "b{unique}")
        self.assertEqual((code, results["fail"]), (0, set()))
        self.assertLessEqual({"new-key", "replay", "concurrent-once", "mismatch"}, results["pass"])

    def test_each_flaw_fails_its_rules_and_no_others(self):
        for flaws, failed in {
            "refuses-quoted": {"quoted-key"},
            "ignores-body": {"mismatch"},
            "mismatch-409": {"mismatch"},
            "relents": {"mismatch-again"},
            "races": {"concurrent-once", "concurrent-409"},
            "locked": {"concurrent-409"},
            "forgets-errors": {"error-replay"},
            "missing-403": {"missing-key"},
            "no-links": {"error-links"},
            "by-body marks": {"new-key", "replay", "mismatch"},
        }.items():
            with self.subTest(flaws):
                code, results = self.score(self.shop(*flaws.split()), *EVERYTHING)
                self.assertEqual((code, results["fail"]), (1, failed))

    def test_a_server_without_protection_passes_no_rule_about_retries(self):
        for flaws, profile in itertools.product([[], ["constant"], ["echoes"]], ["ietf", "stripe"]):
            with self.subTest(flaws=flaws, profile=profile):
                code, results = self.score(self.shop("unprotected", *flaws), "--profile", profile, *EVERYTHING)
                self.assertEqual(code, 1)
                self.assertIn("replay", results["fail"])
                self.assertLessEqual(results["pass"], {"new-key", "optional-key"})
        self.assertEqual(self.score(self.shop("unprotected", "constant"), "--body", "x")[0], 1)
        self.assertIn("quoted-key", self.score(self.shop("ignores-quoted"))[1]["fail"])

    def test_a_leak_to_another_caller_is_reported_as_advice(self):
        for flaws in ["shared"], ["shared", "constant", "marks"]:
            code, results = self.score(self.shop(*flaws), *CALLERS)
            self.assertEqual((code, results["fail"]), (0, {"other-caller"}))

    def test_what_cannot_be_observed_does_not_pass(self):
        for flaws, arguments, rules in [
            (["waits"], [], {"concurrent-once", "concurrent-409", "error-replay", "other-caller"}),
            (["constant"], EVERYTHING, {"new-key", "replay", "error-replay", "concurrent-once", "other-caller"}),
            ([], ["--body", "x"], {"mismatch", "mismatch-again"}),
            (["ignores-body"], ["--other-body", "invalid"], {"mismatch", "mismatch-again"}),
        ]:
            with self.subTest(flaws=flaws, arguments=arguments):
                code, results = self.score(self.shop(*flaws), *arguments)
                self.assertEqual(code, 0)
                self.assertLessEqual(rules, results["not testable"])

    def test_a_401_that_is_not_saved_passes(self):
        self.assertIn("401-not-saved", self.score(self.shop("login"), "--profile", "stripe", *CALLERS)[1]["pass"])

    def test_the_servers_text_is_escaped(self):
        for arguments in [], ["--json"], ["--body", "invalid"]:
            done = self.conformance(self.shop("unprotected", "escapes"), *arguments)
            self.assertIn("x1b[2J", done.stdout + done.stderr)
            self.assertRegex(done.stdout + done.stderr, r"\A[ -~\n]*\Z")

    def test_no_score_without_a_first_success(self):
        for url, code, words in [(self.shop("login"), 1, "401"), (self.shop("limited"), 6, "429"),
                                 (self.shop().replace("http:", "https:"), 6, "did not respond")]:
            done = self.conformance(url)
            self.assertEqual((done.returncode, done.stdout), (code, ""))
            self.assertIn(words, done.stderr)

    def test_a_bad_command_line_sends_nothing(self):
        url = self.shop()
        for arguments in [[url.removeprefix("http://")], [url, "-H", "secret"], [url, "-H", "Idempotency-Key: k"],
                          [url, "--body", "a", "--other-body", "a"], [url, "--profile", "x"],
                          [url, "-H", "A: b", "--other-credential", "A: b"]]:
            done = self.conformance(*arguments)
            self.assertEqual(done.returncode, 2, arguments)
            self.assertNotIn("secret", done.stderr)
        self.assertFalse(self.last_shop.copies)


if __name__ == "__main__":
    main()
