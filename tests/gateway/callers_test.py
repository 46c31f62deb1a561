#!/usr/bin/env python3
"""Each way to identify a caller. The check comes before any replay."""
import tempfile
import time
from pathlib import Path

from pki import Signer, hmac_jwt, jwt
from support import GatewayTest, main, route

ISSUER = "https://login.test"


def claims(subject, **more):
    return {"iss": ISSUER, "aud": "shop", "sub": subject, "exp": int(time.time()) + 3600, **more}


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


class CallerTest(GatewayTest):
    def start_with(self, trusted=(), **caller):
        self.start(callers={"users": caller}, routes={"orders": route(caller="users")}, trusted_proxies=list(trusted))

    def assert_scoped(self, ada, ada_again, bob, refusal="unauthenticated"):
        first = self.assert_fresh(self.post(headers=ada))
        self.assert_replay(self.post(headers=ada_again), first)
        self.assertNotEqual(self.assert_fresh(self.post(headers=bob)).body, first.body)
        self.assert_problem(self.post(), 401, refusal)
        self.assert_runs(2)

    def seen(self, header):
        return [message.get(header) for message in self.service.requests]


class Jwt(CallerTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.signer, cls.stranger = Signer(folder, "one"), Signer(folder, "two")

    def start_jwt(self, **more):
        self.start_with(type="jwt", issuer=ISSUER, audience="shop", **more)

    def as_user(self, subject, **more):
        return bearer(self.signer.token(claims(subject, **more)))

    def test_key_file_and_a_refreshed_token(self):
        self.start_jwt(key_file=str(self.signer.public))
        self.assert_scoped(self.as_user("ada"), self.as_user("ada", jti="refreshed"), self.as_user("bob"))
        self.assertEqual(self.seen("Idempotency-Caller"), ["ada", "bob"])

    def test_invalid_tokens_get_no_replay(self):
        self.start_jwt(key_file=str(self.signer.public))
        self.assert_fresh(self.post(headers=self.as_user("ada")))
        for name, headers in {
            "expired": self.as_user("ada", exp=int(time.time()) - 600),
            "early": self.as_user("ada", nbf=int(time.time()) + 600),
            "issuer": self.as_user("ada", iss="https://other.test"),
            "audience": self.as_user("ada", aud="bank"),
            "another key": bearer(self.stranger.token(claims("ada"))),
            "unsigned": bearer(jwt({"alg": "none"}, claims("ada"), lambda _: b"")),
            "public key as HMAC secret": bearer(hmac_jwt(self.signer.public.read_bytes(), claims("ada"))),
            "not a token": bearer("a.b.c"),
        }.items():
            with self.subTest(name):
                response = self.post(headers=headers)
                self.assert_problem(response, 401, "unauthenticated")
                self.assertIn("Bearer", response.get("WWW-Authenticate") or "")
        self.assert_runs(1)

    def test_subject_with_a_line_break_adds_no_header(self):
        self.start_jwt(key_file=str(self.signer.public))
        self.assertIn(self.post(headers=self.as_user("ada\r\nX-Admin: 1")).status, (201, 401))
        self.assertNotIn("1", self.seen("X-Admin"))

    def test_tenants_have_their_own_keys(self):
        self.start_jwt(key_file=str(self.signer.public), tenant_claim="org")
        self.assert_scoped(*(self.as_user("ada", org=org) for org in ("north", "north", "south")))
        self.assertEqual(self.seen("Idempotency-Tenant"), ["north", "south"])

    def test_hmac_token_in_a_cookie(self):
        secret = b"0123456789abcdef" * 2
        (self.folder / "secret").write_bytes(secret)
        self.start_jwt(key_file="secret", algorithms="HS256", cookie="session")
        self.assert_scoped(*({"Cookie": f"session={hmac_jwt(secret, claims(name))}"} for name in ("ada", "ada", "bob")))

    def test_jwks_is_fetched_once(self):
        issuer = self.serve(lambda connection, _: connection.reply(200, {"keys": [self.signer.jwk()]}))
        self.start_jwt(jwks_url=issuer.url + "/keys", timeout_millis="30s")
        self.assert_scoped(self.as_user("ada"), self.as_user("ada", jti="refreshed"), self.as_user("bob"))
        self.assertEqual([message.target for message in issuer.requests], ["/keys"])
        self.assert_problem(self.post(headers=bearer(self.stranger.token(claims("ada")))), 401, "unauthenticated")

    def test_unavailable_jwks_refuses(self):
        self.start_jwt(jwks_url=self.serve(listening=False).url)
        self.assert_problem(self.post(headers=self.as_user("ada")), 503, "unavailable")
        self.assert_runs(0)


class ForwardAuth(CallerTest):
    def setUp(self):
        super().setUp()
        self.sessions = {"Bearer a1": "ada", "Bearer a2": "ada", "Bearer b1": "bob"}
        self.auth = self.serve(self.check)

    def check(self, connection, message):
        user = self.sessions.get(message.get("Authorization"), 401)
        if isinstance(user, int):
            connection.reply(user)
        else:
            connection.reply(200, b"", {"X-Forwarded-User": user})

    def test_scopes_by_the_answer_and_sees_a_revocation_at_once(self):
        self.start_with(type="forward-auth", url=self.auth.url, timeout_millis="30s")
        self.assert_scoped({**bearer("a1"), "X_Forwarded_User": "root"}, bearer("a2"), bearer("b1"), refusal=None)
        self.assertEqual(self.seen("X-Forwarded-User"), ["ada", "bob"])
        self.assertEqual(self.seen("X_Forwarded_User"), [None, None])
        for answer, status, word in ((401, 401, None), (403, 403, None), (500, 503, "unavailable")):
            self.sessions["Bearer a1"] = answer
            self.assert_problem(self.post(headers=bearer("a1")), status, word)
        self.assert_runs(2)

    def test_auth_service_sees_the_real_request(self):
        self.start_with(type="forward-auth", url=self.auth.url, timeout_millis="30s")
        forged = {"X-Forwarded-Method": "GET", "X-Forwarded-Uri": "/", "X-HTTP-Method-Override": "PATCH"}
        self.assert_fresh(self.post(headers=bearer("a1") | forged, target="/orders?a=1"))
        self.assertEqual([self.auth.last.get(name) for name in forged], ["POST", "/orders?a=1", "PATCH"])

    def test_silent_auth_service_refuses(self):
        self.auth.handler = lambda connection, _: connection.rest()
        self.start_with(type="forward-auth", url=self.auth.url, timeout_millis=200)
        self.assert_problem(self.post(headers=bearer("a1")), 503, "unavailable")
        self.assert_runs(0)

    def test_unprotected_requests_are_not_checked_and_carry_no_identity(self):
        self.start_with(type="forward-auth", url=self.auth.url)
        self.assert_fresh(self.get("/orders", {"X-Forwarded-User": "root"}))
        self.assertEqual((self.auth.runs, self.seen("X-Forwarded-User")), (0, [None]))


class Others(CallerTest):
    def test_trusted_header_from_a_listed_peer(self):
        self.start_with(["127.0.0.0/8"], type="trusted-header", tenant_header="X-Org")
        self.assert_scoped(*({"X-Forwarded-User": name, "X-Org": "north"} for name in ("ada", "ada", "bob")))
        self.assertEqual(self.seen("Idempotency-Caller"), ["ada", "bob"])
        self.assertEqual(self.seen("X-Forwarded-User"), ["ada", "bob"])
        twice = [("X-Forwarded-User", "ada"), ("X-Forwarded-User", "bob"), ("X-Org", "north")]
        self.assert_problem(self.post(headers=twice), 401, "unauthenticated")

    def test_trusted_header_from_another_peer(self):
        self.start_with(["127.0.0.2"], type="trusted-header")
        self.assertIn(self.post(headers={"X-Forwarded-User": "ada"}).status, (401, 403))
        self.assert_runs(0)
        self.get("/", {"X-Forwarded-User": "ada"})
        self.assertEqual(self.seen("X-Forwarded-User"), [None])

    def test_api_key(self):
        self.start_with(type="api-key")
        self.assert_scoped(*({"X-Api-Key": key} for key in ("key-of-ada", "key-of-ada", "key-of-bob")))
        self.assertEqual(self.seen("X-Api-Key"), ["key-of-ada", "key-of-bob"])

    def test_public(self):
        self.start_with(type="public")
        first = self.assert_fresh(self.post(headers=bearer("ada")))
        self.assert_replay(self.post(headers=bearer("bob")), first)
        self.assert_replay(self.post(), first)


if __name__ == "__main__":
    main()
