#!/usr/bin/env python3
"""Tokens as the common identity providers issue them, and what an authentication service says to clients."""
import hashlib
import json
import tempfile
import time
from pathlib import Path

from pki import Signer, base64url, jwt, openssl
from support import NEBIS, GatewayTest, main, order, route
from wire import chunk

ISSUER = "https://login.test"


def digest(text: str) -> str:
    return base64url(hashlib.sha256(text.encode()).digest())


class Tokens(GatewayTest):
    @classmethod
    def setUpClass(cls) -> None:
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.one, cls.two = Signer(folder, "one"), Signer(folder, "two")

    def start_jwt(self, **settings: object) -> None:
        keys = {"timeout_millis": "30s"} if "jwks_url" in settings else {"key_file": str(self.one.public)}
        self.start(callers={"jwt": {"issuer": ISSUER, "audience": "shop", **keys, **settings}},
                   routes={"orders": route(caller="jwt")}, store="sqlite")

    def token(self, signer: Signer | None = None, **claims: object) -> str:
        claims = {"iss": ISSUER, "aud": "shop", "sub": "ada", "exp": int(time.time()) + 3600, **claims}
        return (signer or self.one).token({name: value for name, value in claims.items() if value is not None})

    def status(self, signer: Signer | None = None, **claims: object) -> int:
        return self.post(headers={"Authorization": "Bearer " + self.token(signer, **claims)}).status

    def test_cognito_access_token(self) -> None:
        self.start_jwt(audience=["web", "app"])
        self.assertEqual(self.status(aud=None, token_use="access", client_id="app"), 201)
        self.assertEqual(self.status(aud=None, token_use="access", client_id="other"), 401)
        self.assertEqual(self.status(aud="bank", token_use="access", client_id="app"), 401)

    def test_nested_claims_and_another_audience_claim(self) -> None:
        self.start_jwt(audience_claim="azp", subject_claim="user.id", tenant_claim="https://shop.test/claims.org")
        claims = {"user": {"id": 7}, "https://shop.test/claims": {"org": "north"}}
        self.assertEqual([self.status(**claims), self.status(azp="shop", **claims)], [401, 201])
        self.assertEqual([self.service.last.get(f"Idempotency-{name}") for name in ("Caller", "Tenant")],
                         ["7", "north"])

    def test_issuer_with_a_comma(self) -> None:
        self.start_jwt(issuer="CN=login,O=Shop")
        self.assertEqual([self.status(iss="CN=login,O=Shop"), self.status(iss="CN=login")], [201, 401])

    def test_added_issuers_have_their_own_subjects(self) -> None:
        self.start_jwt()
        self.status()
        self.gateway.stop()
        self.start_jwt(issuer=[ISSUER, "https://sts.test/*/v2"])
        for issuer in (ISSUER, "https://sts.test/a/v2", "https://sts.test/b/v2") * 2:
            self.assertEqual(self.status(iss=issuer), 201)
        self.assert_runs(3)
        self.assertEqual(self.status(iss="https://sts.test/a/b/v2"), 401)
        self.assertEqual(self.status(sub="https://sts.test/a/v2#ada"), 401)

    def test_each_issuer_has_its_own_keys(self) -> None:
        sets = {"/one": self.one.jwk(), "/two": self.two.jwk()}
        server = self.serve(lambda connection, message: connection.reply(200, {"keys": [sets[message.target]]}))
        self.start_jwt(issuer=[ISSUER, "second"], jwks_url=[f"http://localhost:{server.port}{path}" for path in sets])
        self.assertEqual([self.status(), self.status(self.two, iss="second")], [201, 201])
        self.assertEqual([self.status(self.two), self.status(iss="second")], [401, 401])

    def test_plain_http_must_be_allowed(self) -> None:
        for allowed, code in ((False, 5), (True, 0)):
            self.configure(callers={"jwt": {"issuer": ISSUER, "audience": "shop", "allow_http": allowed,
                                            "jwks_url": "http://login.test/keys"}})
            self.assertEqual(self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml").returncode, code)

    def test_challenge(self) -> None:
        self.start_jwt()
        self.assertEqual(self.post().get("WWW-Authenticate"), "Bearer")
        expired = self.post(headers={"Authorization": "Bearer " + self.token(exp=1)})
        self.assertEqual(expired.get("WWW-Authenticate"), 'Bearer error="invalid_token"')

    def test_dpop(self) -> None:
        self.start_jwt()
        key = {name: value for name, value in sorted(self.two.jwk().items()) if name in ("e", "kty", "n")}
        token = self.token(cnf={"jkt": digest(json.dumps(key, separators=(",", ":")))})

        def proven(signer: Signer = self.two, named: Signer = self.two, **claims: object) -> dict:
            claims = {"htm": "POST", "htu": "https://shop.test/orders", "iat": int(time.time()), "jti": "1",
                      "ath": digest(token), **claims}
            proof = jwt({"typ": "dpop+jwt", "alg": "RS256", "jwk": named.jwk()}, claims,
                        lambda text: openssl("dgst", "-sha256", "-sign", signer.key, data=text))
            return {"Authorization": f"DPoP {token}", "DPoP": proof}

        first = self.assert_fresh(self.post(headers=proven()))
        self.assert_replay(self.post(headers=proven(jti="2")), first)
        for headers in (proven(self.one), proven(self.one, self.one), proven(htm="GET"), proven(iat=1), proven(ath=""),
                        proven(htu="https://shop.test/"), {"Authorization": f"DPoP {token}"},
                        {"Authorization": f"Bearer {token}"}):
            self.assert_problem(self.post(headers=headers), 401, "unauthenticated")


class ForwardAuth(GatewayTest):
    def start_auth(self, *reply: object) -> None:
        auth = self.serve(lambda connection, _: connection.reply(*reply))
        self.start(callers={"forward-auth": {"url": auth.url, "copy_headers": "X-Groups", "timeout_millis": "30s"}},
                   routes={"orders": route(caller="forward-auth")})

    def test_refusal_is_passed_on(self) -> None:
        for status, name in ((302, "Location"), (401, "WWW-Authenticate"), (403, "Set-Cookie")):
            self.start_auth(status, b"log in", {name: "value"})
            response = self.post()
            self.assertEqual((response.status, response.body, response.get(name)), (status, b"log in", "value"))
        self.assert_runs(0)

    def test_cookies_and_listed_headers(self) -> None:
        self.start_auth(200, b"", {"X-Forwarded-User": "ada", "X-Groups": "staff", "Set-Cookie": "sso=2"})
        self.service.handler = lambda connection, _: connection.start_stream().send(chunk(b""))
        connection = self.connect()
        for _ in range(2):
            self.assertEqual(connection.send(order(headers={"X-Groups": "root"})).response().get("Set-Cookie"), "sso=2")
        self.assertEqual([message.get("X-Groups") for message in self.service.requests], ["staff"])
        self.assertIsNone(connection.send(order(target="/other")).response().get("Set-Cookie"))

    def test_retry_that_is_signed_again(self) -> None:
        self.start_auth(200, b"", {"X-Forwarded-User": "ada"})
        first, again = (self.post(headers={
            "Authorization": f"AWS4-HMAC-SHA256 Credential=ada, SignedHeaders=accept-encoding;host, Signature={number}",
            "X-Amz-Date": number, "Accept-Encoding": "gzip, br"}) for number in range(2))
        self.assert_replay(again, first)
        self.assertEqual(self.service.last.get("Accept-Encoding"), "gzip, br")


if __name__ == "__main__":
    main()
