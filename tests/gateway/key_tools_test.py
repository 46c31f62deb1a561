#!/usr/bin/env python3
"""`nebis key explain`, `nebis lint` and the shell completions."""
import json
import os

from support import ENVIRONMENT, NEBIS, GatewayTest, main, route


class KeyTools(GatewayTest):
    def nebis(self, *arguments, code=0):
        result = self.run_program(NEBIS, *arguments)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result

    def explain(self, text, *arguments, code=0):
        (self.folder / "request.http").write_bytes(text.encode())
        return json.loads(self.nebis("key", "explain", "request.http", "-o", "json", *arguments, code=code).stdout)

    def findings(self, capture, code=1):
        (self.folder / "capture").write_text(capture)
        reports = json.loads(self.nebis("lint", "--traffic", "capture", "-o", "json", code=code).stdout)
        return [(one["kind"], one["detail"], one["entries"])
                for report in reports for one in report["traffic"]["findings"]]

    def test_explains_the_record_that_the_gateway_stores(self):
        self.start(store="sqlite", routes={"pay": route(caller="credential-bound")})
        self.post("k1", headers={"Authorization": "Bearer abc"})
        record, = json.loads(self.nebis("records", "list", "-o", "json").stdout)
        headers = 'Content-Type: application/json\nIdempotency-Key: "k1"\nAuthorization: Bearer abc\n'
        body = '{"item":"tea"}'
        for text in (f"POST /orders HTTP/1.1\nHost: shop\nContent-Length: 14\n{headers}\n{body}".replace("\n", "\r\n"),
                     f"\ufeff### pay\n# a comment\nPOST https://shop.example/orders/\n{headers}\n {body}\n\n### next\n",
                     f"POST {{{{host}}}}/orders\n{headers}Content-Length: 3\n\n{body}\n"):
            with self.subTest(text):
                steps = self.explain(text, "--operation", "pay")
                self.assertEqual((steps["key"], steps["record_id"], steps["request_hash"]),
                                 ("k1", record["id"], record["request_hash"]))
                self.assertNotIn("Bearer", json.dumps(steps))

    def test_explains_an_embedded_operation_and_its_refusals(self):
        (self.folder / "nebis.yaml").write_text(json.dumps({"nebis": {"idempotent": {"operations": {
            "POST /orders/{id}/pay": {"key-expression": "#parameters['id']"},
            "ship": {"key-expression": "#request.id"}}}}}))
        self.assertEqual(self.explain("POST /orders/7/pay\n", "--caller", "alice")["stored_key"],
                         "|alice|POST /orders/{id}/pay|7")
        self.assertEqual(self.explain('{"id": 12}', "--operation", "ship")["key"], "12")
        self.assertIn("id", self.explain("{}", "--operation", "ship", code=1)["error"])
        (self.folder / "request.http").write_text('POST /orders\n{"id": 12}\n')
        self.assertIn("line 2", self.nebis("key", "explain", "request.http", code=5).stderr)
        self.assertFalse((self.folder / "nebis.db").exists())

    def test_lint_warns_about_an_unstable_rule(self):
        self.configure(routes={"pay": route(key_expression="#request.id")})
        self.nebis("lint")
        self.configure(routes={"pay": route(key_expression="#request.id + #request.timestamp")})
        self.assertIn('"timestamp"', self.nebis("lint", code=1).stdout)

    def test_lint_shows_what_a_rule_merges_and_splits(self):
        bodies = [{"id": 1, "cents": 5, "nonce": "a"}, {"id": 1, "cents": 5, "nonce": "b"},
                  {"id": 1, "cents": 9, "nonce": "c"}]
        lines = "\n".join(json.dumps({"method": "POST", "url": "/orders", "body": body}) for body in bodies)
        har = json.dumps({"log": {"entries": [{"request": {
            "method": "POST", "url": "https://shop.example/orders",
            "headers": [{"name": ":authority", "value": "shop"}],
            "postData": {"mimeType": "application/json", "text": json.dumps(body)}}} for body in bodies]}}, indent=1)
        for capture in (lines, har):
            self.configure(routes={"pay": route(key_fields=["/id", "/nonce"])})
            self.assertEqual(self.findings(capture), [("split", "/nonce", [1, 2])])
            self.configure(routes={"pay": route(key_expression="#request.id", compare="key")})
            self.assertEqual(self.findings(capture), [("merged", "/cents", [1, 3])])
            self.configure(routes={"pay": route(key_expression="#request.id", noise=["/nonce"])})
            self.assertEqual(self.findings(capture), [("mismatch", "/cents, /nonce", [1, 3])])
            self.configure(routes={"pay": route(key_fields=["/id", "/cents"], noise=["/nonce"])})
            self.assertEqual(self.findings(capture, code=0), [])
        (self.folder / "capture").write_text(lines + "\n{broken")
        self.assertIn("line 4", self.nebis("lint", "--traffic", "capture", code=5).stderr)

    def test_shells_complete_subcommands_flags_and_values(self):
        path = f"PATH={os.path.dirname(NEBIS)}:{ENVIRONMENT['PATH']}"
        for line, word in (("rec", "records"), ("records se", "settle"),
                           ("records settle ID --did", "--did-not-happen"), ("records list --status un", "unknown")):
            words = f"COMP_WORDS=(nebis {line}); COMP_CWORD={len(line.split())}"
            scripts = {
                "bash": f'source <(nebis completion bash); {words}; _nebis; echo "${{COMPREPLY[@]}}"',
                "zsh": f"source <(nebis completion zsh); {words}; () {{ emulate -L ksh; _nebis; }}; echo $COMPREPLY",
                "fish": f"nebis completion fish | source; complete -C 'nebis {line}'"}
            for shell, script in scripts.items():
                with self.subTest(shell=shell, line=line):
                    result = self.run_program("env", path, f"HOME={self.folder}", shell, "-c", script)
                    self.assertIn(word, result.stdout.split(), result.stderr)


if __name__ == "__main__":
    main()
