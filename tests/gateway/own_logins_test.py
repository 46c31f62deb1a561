#!/usr/bin/env python3
"""An application's own login: plain tokens, changing session cookies, and several kinds of caller on one route."""
import time

from pki import Signer, hmac_jwt
from support import NEBIS, GatewayTest, main, route

SECRET = "0123456789abcdefghijklmnopqrstuv"
USERS = {"type": "jwt", "key_file": "secret", "algorithms": "HS256", "subject_claim": "id"}


def token(user, **claims):
    return hmac_jwt(SECRET.encode(), {"id": user, "exp": int(time.time()) + 3600, **claims})


class OwnLogins(GatewayTest):
    def setUp(self):
        super().setUp()
        (self.folder / "secret").write_text(SECRET)

    def check_output(self, **settings):
        self.configure(**settings)
        result = self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml")
        return result.stdout + result.stderr

    def test_a_token_with_only_a_user_and_no_scheme(self):
        self.start(callers={"users": USERS}, routes={"orders": route(caller="users")})
        first = self.assert_fresh(self.post(headers={"Authorization": token("ada")}))
        self.assert_replay(self.post(headers={"Authorization": "Bearer " + token("ada", refreshed=1)}), first)
        self.assert_fresh(self.post(headers={"Authorization": token("bob")}))
        for refused in token("ada", aud="bank"), token("ada", iss="other"), token(None):
            self.assert_problem(self.post(headers={"Authorization": refused}), 401, "unauthenticated")

    def test_a_changing_session_cookie_with_the_applications_own_check(self):
        def who_am_i(connection, message):
            self.assertEqual(message.get("Accept"), "application/json")
            user = (message.get("Cookie") or "").removeprefix("session=").partition("-")[0]
            connection.reply(200, {"user": {"id": int(user), "org": "north"} if user else None})

        check = {"type": "forward-auth", "url": self.serve(who_am_i).url, "tenant_claim": "user.org",
                 "timeout_millis": "30s"}
        self.start(callers={"users": check | {"subject_claim": "user.id"}, "typo": check | {"subject_claim": "id"}},
                   routes={"orders": route(caller="users"), "typo": route("/typo", "typo")})
        first = self.assert_fresh(self.post(headers={"Cookie": "session=7-a", "Accept": "text/html"}))
        self.assertEqual([self.service.last.get(f"Idempotency-{name}") for name in ("Caller", "Tenant")],
                         ["7", "north"])
        self.assert_replay(self.post(headers={"Cookie": "session=7-b"}), first)
        self.assert_fresh(self.post(headers={"Cookie": "session=8-a"}))
        self.assert_problem(self.post(), 401, "unauthenticated")
        self.assert_problem(self.post(headers={"Cookie": "session=7-a"}, target="/typo"), 401, "unauthenticated")

    def test_several_kinds_of_caller_never_share_a_name(self):
        self.start(callers={"users": USERS, "staff": {"type": "trusted-header"}}, trusted_proxies=["127.0.0.1"],
                   routes={"orders": route(caller=["users", "staff", "api-key"])})
        senders = [{"Authorization": token("ada")}, {"X-Forwarded-User": "ada"}, {"X-Api-Key": "ada"},
                   {"Authorization": token("staff#ada")}]
        firsts = [self.assert_fresh(self.post(headers=headers)) for headers in senders]
        for headers, first in zip(senders, firsts, strict=True):
            self.assert_replay(self.post(headers=headers), first)
        for refused in {}, {"Authorization": "Bearer a.b.c", "X-Api-Key": "ada"}:
            self.assert_problem(self.post(headers=refused), 401, "unauthenticated")
        self.assertIn("put it last", self.check_output(routes={"orders": route(caller=["public", "api-key"])}))

    def test_a_misnamed_credential_does_not_make_two_users_one(self):
        for name in {"cookie": "_forum_session"}, {"header": "X-Forum"}:
            self.start(callers={"users": {"type": "credential-bound", **name}},
                       routes={"orders": route(caller="users")})
            first = self.assert_fresh(self.post(headers={"Cookie": "Forum=ada"}))
            for other in {"Cookie": "Forum=bob"}, {}:
                self.assert_problem(self.post(headers=other), 409, "other-credential")
            self.assert_replay(self.post(headers={"Cookie": "Forum=ada; _ga=2"}), first)
            self.gateway.stop()

    def test_keys_from_the_content_without_users_get_a_warning(self):
        self.assertIn("a second user who sends the same content is refused", self.check_output(
            routes={"orders": route(caller="credential-bound", key_rule="all-parameters")}))

    def test_keys_are_fetched_through_a_proxy_with_a_user_agent(self):
        signer, issuer = Signer(self.folder, "issuer"), self.serve(listening=False)
        proxy = self.serve(lambda connection, _: connection.reply(200, {"keys": [signer.jwk()]}))
        self.start(callers={"jwt": {"issuer": "login", "audience": "shop", "jwks_url": f"{issuer.url}/keys",
                                    "proxy": proxy.url, "timeout_millis": "30s"}},
                   routes={"orders": route(caller="jwt")})
        signed = signer.token({"iss": "login", "aud": "shop", "sub": "ada", "exp": int(time.time()) + 3600})
        self.assert_fresh(self.post(headers={"Authorization": "Bearer " + signed}))
        self.assertEqual((proxy.last.target, proxy.last.get("User-Agent")), (f"{issuer.url}/keys", "nebis"))


if __name__ == "__main__":
    main()
