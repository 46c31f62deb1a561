#!/usr/bin/env python3
"""A settled response goes only to its sender, and the log says why another request was refused."""
import json

from support import NEBIS, RANDOM_KEY, GatewayTest, eventually, main, route

TOKEN = {"Authorization": "Bearer app"}
BY_CONTENT = route(caller="credential-bound", key_expression="#body.item")
IGNORED = "cookies are not compared"


class SettledResponses(GatewayTest):
    def records(self, *arguments: str) -> str:
        result = self.run_program(NEBIS, "records", *arguments, "--config", "nebis.yaml")
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def lose(self, body: bytes, headers: dict) -> None:
        self.service.handler = lambda connection, _: connection.close()
        self.assertEqual(self.post(None, body, headers).status, 502)

    def assert_only_ann_gets(self, body: bytes, ann: dict, bob: dict) -> None:
        for _ in range(2):  # the second round is answered from the cache
            self.assert_problem(self.settled(None, body, bob), 409, "other-credential")
            response = self.settled(None, body, ann)
            self.assertEqual((response.status, response.body, response.get("Nebis-Sender")), (201, b"receipt", None))

    def test_an_operator_settles_one_record_or_many(self) -> None:
        guests = {"X-Forwarded-For": "192.0.2.1"}, {"X-Forwarded-For": "192.0.2.2"}
        players = TOKEN | {"X-Player": "ann"}, TOKEN | {"X-Player": "bob"}
        (self.folder / "receipt").write_text("receipt")
        for details, (ann, bob), is_bulk in ("automatic", guests, False), ("never", players, True):
            self.start(store="sqlite", routes={"orders": BY_CONTENT}, trusted_proxies="127.0.0.1",
                       top={"store_details": details})
            body = json.dumps({"item": details}).encode()
            self.lose(body, ann)
            [record] = eventually(lambda: json.loads(self.records("list", "--status", "unknown", "--json")),
                                  "the unknown record")
            chosen = ["--all", "--operation", "orders"] if is_bulk else [record["id"]]
            self.records("settle", *chosen, "--happened", "--status", "201", "--body-file", "receipt",
                         "--reason", "paid", "--yes")
            self.assert_only_ann_gets(body, ann, bob)
            self.gateway.stop()
        self.assert_runs(2)

    def test_another_sender_asks_the_resolver(self) -> None:
        found = {"outcome": "happened", "status": 201, "body": "receipt"}
        resolver = self.serve(lambda connection, _: connection.reply(200, found))
        self.start(routes={"orders": BY_CONTENT | {"resolver_url": resolver.url}})
        ann, bob = TOKEN | {"X-Player": "ann"}, TOKEN | {"X-Player": "bob"}
        self.lose(b'{"item":"tea"}', ann)
        self.assert_only_ann_gets(b'{"item":"tea"}', ann, bob)
        self.assertEqual((self.service.runs, resolver.runs), (1, 1))


class RefusalLog(GatewayTest):
    def lines(self, text: str) -> list[dict]:
        return [json.loads(line) for line in self.gateway.log().splitlines(keepends=True)
                if text in line and line.endswith("}\n")]

    def refusal(self, first: dict, retry: dict) -> tuple[str, str]:
        """Returns the detail and the hint of the retry's line in the log."""
        name = f"try-{self.service.runs}"
        body = json.dumps({"item": name}).encode()
        self.assert_fresh(self.post(name, body, first))
        response = self.settled(name, body, retry | {"X-Request-Id": name})
        self.assert_problem(response, 409, "other-credential")
        self.assertNotIn(b"Spring", response.body)
        [line] = eventually(lambda: [one for one in self.lines("another sender") if one["request_id"] == name],
                            "a line")
        self.assertNotIn("hidden", self.gateway.log())
        return line["detail"], line["hint"]

    def test_a_key_from_a_header(self) -> None:
        self.start()
        detail, hint = self.refusal({"Cookie": "sid=hidden; _dd_s_v2=hidden1"}, {"Cookie": "sid=hidden; _dd_s_v2=2"})
        self.assertEqual(detail, "the cookie _dd_s_v2 differs")
        self.assertIn("`http.unbound-names: [_dd_s_v2]`", hint)
        self.assertIn("gateway.callers.credential-bound.header", hint)
        certificate = "X-Forwarded-Client-Cert"
        for first, retry, expected in (
                (TOKEN | {certificate: "Hash=1"}, TOKEN | {certificate: "Hash=2"}, f"the header {certificate} differs"),
                ({"Cookie": "sid=1; banner=1"}, {"Cookie": "sid=1"}, "the cookie banner is missing"),
                (TOKEN, TOKEN | {"X-Tenant-Id": "hidden"}, "the header X-Tenant-Id is new"),
                ({"Host": "a.test"}, {"Host": "b.test"}, "the header Host differs"),
                ({"Cookie": "hidden1"}, {"Cookie": "hidden2=="}, "a cookie without a name differs")):
            self.assertEqual(self.refusal(first, retry)[0], expected)
        for name, value in ("Authorization", "Bearer "), ("Cookie", "sid="), ("X-Tenant-Id", ""):
            _, hint = self.refusal({name: value + "hidden1"}, {name: value + "hidden2"})
            self.assertNotIn("unbound-names", hint, "users would share their responses")

    def test_a_named_credential(self) -> None:
        self.start(callers={"credential-bound": {"cookie": "sid"}})
        detail, hint = self.refusal({"Cookie": "sid=hidden1; theme=1"}, {"Cookie": "sid=hidden2; theme=2"})
        self.assertEqual(detail, "the credential differs")
        self.assertIn("jwt or forward-auth", hint)

    def test_a_key_from_the_body(self) -> None:
        self.start(routes={"orders": BY_CONTENT}, top={"http": {"unbound_names": ["X-Forwarded-For"]}})
        same = TOKEN | {"User-Agent": "sdk", "X-Player": "ann"}
        for name in "X-Stripe-Client-Telemetry", "CF-Connecting-IP":
            detail, hint = self.refusal(same | {name: "hidden1"}, same | {name: "hidden2"})
            self.assertEqual(detail, f"the header {name} differs")
            self.assertIn(f"`http.unbound-names: [{name}]`", hint)
            self.assertIn("`header` or `cookie`", hint)

    def test_the_hinted_line_applies_at_a_reload(self) -> None:
        self.start()
        self.configure(top={"http": {"unbound_names": ["_dd_s_v2"], "mismatch_status": 409}})
        self.assertTrue(self.gateway.reload())
        first = self.assert_fresh(self.post(headers={"Cookie": "sid=a; _dd_s_v2=1"}))
        self.assert_replay(self.post(headers={"Cookie": "sid=a; _dd_s_v2=2"}), first)
        self.assert_problem(self.post(body=b"{}", headers={"Cookie": "sid=a"}), 409, "mismatch")
        self.gateway.stop()
        self.assertNotIn("need a restart", self.gateway.log())

    def test_a_cookie_beside_a_shared_login_is_reported_once(self) -> None:
        self.start()
        self.post("k0", headers={"Authorization": "Basic c2l0ZQ==", "Cookie": "_ga=1; sid=1"})
        for user in "hidden1", "hidden2":
            self.post(RANDOM_KEY + user[-1], headers={"Authorization": "Basic c2l0ZQ==", "Cookie": f"Forum={user}"})
        self.gateway.stop()
        [line] = self.lines(IGNORED)
        self.assertEqual(line["detail"], "POST /orders: Forum")
        self.assertIn("gateway.callers.credential-bound.cookie", line["hint"])
        self.assertNotIn("hidden", self.gateway.log())

        self.start(callers={"credential-bound": {"cookie": "Forum"}})
        self.assert_fresh(self.post(headers={"Authorization": "Basic c2l0ZQ==", "Cookie": "Forum=ada; theme=1"}))
        self.assert_problem(self.settled(headers={"Authorization": "Basic c2l0ZQ==", "Cookie": "Forum=bob"}), 409,
                            "other-credential")
        self.assertEqual(self.lines(IGNORED), [])


if __name__ == "__main__":
    main()
