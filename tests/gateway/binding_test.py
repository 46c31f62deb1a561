#!/usr/bin/env python3
"""Whatever tells users, tenants or accounts apart keeps their responses apart."""
import contextlib
import sqlite3
import time

from support import NEBIS, RANDOM_KEY, GatewayTest, eventually, main, route

WEB = {"X-Api-Key": "web"}
NO_CREDENTIAL = "no credential that the gateway recognizes"
# As release 0.8.0 stored them for the headers X-Api-Key: web and X-Token: ada. The hashes are listed by scheme.
RECORDED_KEY_RULE = b"918aa710e7efec6d90bd04d5fd644b59ff5779386455d1b4309ac1b48f37a4a7/3"
RECORDED_HASHES = {3: "03466f24845f3cf6d98b9120fdd01a29c1df0f49d9aee51ab21c66cbbfbdbe341a",
                   4: "04466f24845f3cf6d98b9120fdd01a29c13ad9ec91d7a76d4d9a6846080f3563e0"}
RECORDED_DETAILS = b"nebis1:466f24845f3cf6d9\tmethod=POST\tpath=/orders\tmarks=hdf7aHost,hfb59X-Api-Key,h3e46X-Token,\n"
RECORDED_RESPONSE = b'\xe7\x01\x00\x92\x03\x01\x0cContent-Type\x10application/json\n{"run": 1}\x97O\x00t'


class Binding(GatewayTest):
    def assert_apart(self, owner: dict, *others: dict) -> None:
        key = f"{RANDOM_KEY}-{self.service.runs}"
        with self.subTest(owner):
            first = self.assert_fresh(self.post(key, headers=owner))
            for other in others:
                self.assert_replay(self.post(key, headers=owner), first)
                self.assert_problem(self.post(key, headers=other), 409, "other-credential")
            self.assert_problem(self.post(key, b"{}", owner), 422, "mismatch")

    def assert_same(self, one: dict, other: dict) -> None:
        key = f"{RANDOM_KEY}-{self.service.runs}"
        with self.subTest(one):
            first = self.assert_fresh(self.post(key, headers=one))
            self.assert_replay(self.post(key, headers=other), first)

    def test_short_key_with_a_named_credential(self) -> None:
        self.start(callers={"credential-bound": {"header": "X-Session"}}, trusted_proxies=["127.0.0.1"])
        ann = {"X-Session": "shared", "Cookie": "frontend=ann"}
        first = self.assert_fresh(self.post('"checkout-123456"', headers=ann | {"X-Forwarded-For": "192.0.2.1"}))
        self.assert_replay(self.post("checkout-123456", headers=ann | {"X-Forwarded-For": "192.0.2.2"}), first)
        self.assert_problem(self.post('"checkout-123456"', headers=ann | {"Cookie": "frontend=bob"}), 409,
                            "other-credential")

    def test_unlisted_credentials(self) -> None:
        for cache in (0, 60000):
            self.start(top={"local_cache_millis": cache})
            for name in ("X-Token", "satoken", "Ocp-Apim-Subscription-Key", "X_User_Id", "X-Badge"):
                self.assert_apart({name: "ada"}, {name: "bob"}, {})
                self.assert_apart({}, {name: "bob"})

    def test_users_behind_one_api_key(self) -> None:
        for caller in ("credential-bound", "api-key"):
            self.start(routes={"orders": route(caller=caller)})
            for name in ("sessionid", "JSESSIONID", "connect.sid", "__Host-next-auth.session-token"):
                self.assert_apart(WEB | {"Cookie": f"{name}=ada"}, WEB | {"Cookie": f"{name}=bob"}, WEB)
            self.assert_apart(WEB | {"X-Token": "ada"}, WEB | {"X-Token": "bob"})
            self.assert_same(WEB | {"Cookie": "sid=a; _ga=1; csrftoken=1"}, WEB | {"Cookie": "_ga=2; sid=a"})

    def test_hosts_and_accounts(self) -> None:
        user = WEB | {"X-Forwarded-User": "ada"}
        for caller in ("credential-bound", "api-key", "trusted-header", "public"):
            self.start(routes={"orders": route(caller=caller)}, trusted_proxies="127.0.0.1")
            for name in ("Host", "X-Forwarded-Host", "X-Tenant-Id", "Stripe-Account", "OpenAI-Organization"):
                self.assert_apart(user | {name: "a.shop.test"}, user | {name: "b.shop.test"}, user)

    def test_what_changes_between_tries_is_ignored(self) -> None:
        self.start()
        for name in ("X-Request-Id", "traceparent", "X-Amzn-Trace-Id", "CF-Ray", "X-Stainless-Retry-Count",
                     "X-CSRF-Token", "X-Auth-Nonce", "X-Envoy-Attempt-Count", "Postman-Token", "X-Forwarded-Host"):
            self.assert_same({name: "one"}, {name: "two"})
        self.assert_same(WEB | {"X-Battery": "80"}, WEB | {"X-Battery": "79"})
        self.assert_same({"Host": "Shop.test.:80"}, {"Host": "shop.test"})
        self.assert_same({"Host": "127.0.0.2:81"}, {"Host": "localhost"})

    def test_session_cookie_of_any_name(self) -> None:
        self.start(unbound_names="theme")
        for prefix in ("badge=", "my_time=", ""):
            self.assert_apart({"Cookie": f"{prefix}ada"}, {"Cookie": f"{prefix}bob"}, {})
        self.assert_same({"Cookie": "badge=ada; lang=en"},
                         {"Cookie": "lang=en; shop_flash=saved; _ga_1=2; AWSALB=3; theme=dark; badge=ada"})

    def test_unbound_names(self) -> None:
        self.start(unbound_names=["Host", "X-Device-Token"])
        self.assert_same({"Host": "eu.test", "X-Device-Token": "1"}, {"Host": "us.test", "X-Device-Token": "2"})

    def test_misspelled_credential_name(self) -> None:
        self.start(callers={"credential-bound": {"cookie": "sesion"}})
        self.assert_apart({"Cookie": "session=ada"}, {"Cookie": "session=bob"})
        eventually(lambda: NO_CREDENTIAL in self.gateway.log(), "the warning")

    def test_unfamiliar_cookie_beside_an_api_key_is_logged(self) -> None:
        self.start()
        self.post(headers=WEB | {"Cookie": "badge=ada"})
        eventually(lambda: NO_CREDENTIAL in self.gateway.log(), "the warning")

    def test_missing_credential_is_logged_once(self) -> None:
        self.start()
        self.post("k1", headers=WEB, target="/known")
        self.post("k2")
        self.post("k3")
        self.gateway.stop()
        [line] = [line for line in self.gateway.log().splitlines() if NO_CREDENTIAL in line]
        self.assertIn("POST /orders", line)

    def insert_recorded_requests(self) -> None:
        self.configure(store="sqlite")
        migration = self.run_program(NEBIS, "migrate", "up", "--config", "nebis.yaml")
        self.assertEqual(migration.returncode, 0, migration.stderr)
        now = int(time.time() * 1000)
        with contextlib.closing(sqlite3.connect(self.folder / "records.db")) as database, database:
            database.execute("INSERT INTO idempotent_key_rule VALUES ('default', ?, ?)", (RECORDED_KEY_RULE, now))
            for scheme, digest in RECORDED_HASHES.items():
                row = {"trace_id": b"|-|default|s%d" % scheme, "biz_type": "default", "status": 1, "attempts": 1,
                       "version": now * 1000, "owner": bytes(range(16)), "request_hash": bytes.fromhex(digest),
                       "create_time": now, "update_time": now, "lease_expire_time": now,
                       "expire_time": now + 86_400_000, "request_body": RECORDED_DETAILS,
                       "response_body": RECORDED_RESPONSE}
                database.execute(f"INSERT INTO idempotent_record ({', '.join(row)}) VALUES (:{', :'.join(row)})", row)

    def test_records_of_each_hash_scheme_answer_their_owner(self) -> None:
        self.insert_recorded_requests()
        self.start(store="sqlite")
        ada = WEB | {"X-Token": "ada"}
        for scheme in RECORDED_HASHES:
            key = f"s{scheme}"
            retry = self.post(key, headers=ada)
            self.assertEqual((retry.status, retry.get("Idempotency-Replayed"), retry.json()), (201, "true", {"run": 1}))
            self.assert_problem(self.post(key, b"{}", ada), 422, "mismatch")
            self.assert_problem(self.post(key), 409, "other-credential")
        self.assert_runs(0)


if __name__ == "__main__":
    main()
