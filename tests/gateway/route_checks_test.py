#!/usr/bin/env python3
"""A configuration that protects less than it seems to is refused or warned about."""
from support import NEBIS, GatewayTest, main, route

UPLOADS = {"uploads": {"paths": "/upload", "protect": False}}


class RouteChecks(GatewayTest):
    def assert_check(self, code: int, text: str, **settings: object) -> None:
        self.configure(**settings)
        result = self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml")
        self.assertEqual(result.returncode, code, (settings, result.stderr))
        self.assertIn(text, result.stderr)

    def test_exemption_keeps_the_default_route(self) -> None:
        self.start(routes=UPLOADS)
        first = self.assert_fresh(self.post())
        self.assert_replay(self.post(), first)
        self.assert_fresh(self.post(target="/upload"))

    def test_patterns_of_other_routers(self) -> None:
        for path in ("/orders/[0-9]+/pay", "/orders/[id]", "/(a|b)", "/orders$", "/a/.+", "/a/:id.json", "/a/{rest+}"):
            self.assert_check(5, "another router", routes={"pay": route([path])})
        self.assert_check(0, "", routes={"pay": route(["/$batch", "/Orders(1)", "/c++", "/a:b", "/%5B"])})

    def test_warnings(self) -> None:
        self.assert_check(0, "sees no exceptions", routes={"pay": route(final_exceptions=["std::range_error"])})
        self.assert_check(0, "no route is protected", routes={"all": {"protect": False}})
        self.assert_check(0, "no route uses this caller", callers={"users": {"type": "api-key"}})
        self.assert_check(0, "to every caller", routes={"pay": route(caller="trusted-header", scope="public")},
                          trusted_proxies="127.0.0.1")
        self.assert_check(0, "without encryption", routes={"login": route(caller="api-key", replay_cookies=True)})
        self.assert_check(5, "replay-cookies", routes={"login": route(replay_cookies=True)})

    def test_a_webhook_route_without_webhook_replays_no_failure(self) -> None:
        events = route(key_from_header="webhook-id")
        self.assert_check(5, "its event lost", routes={"events": events})
        self.assert_check(0, "a forged request", routes={"events": events | {"unknown_statuses": [500]}})
        self.assert_check(0, "", routes={"events": events | {"keep_statuses": [500]}})
        self.assert_check(0, "", routes={"events": events | {"caller": "api-key"}})

    def test_invalid_webhooks(self) -> None:
        stripe = {"provider": "stripe", "secret": "s"}
        generic = {"provider": "hmac", "secret": "s", "header": "X-Signature"}
        for text, webhook, more in [
            ("provider", {"secret": "s"}, {}), ("secret-file", {"provider": "stripe"}, {}),
            ("cannot read", {"provider": "stripe", "secret_file": "absent"}, {}),
            ("RSA public key", stripe | {"provider": "alipay"}, {}), ("only to", stripe | {"header": "X"}, {}),
            ("event id", generic, {}), ("{body}", generic | {"signed_text": "{Date}"}, {}),
            ("caller", stripe, {"caller": "public"}), ("protect", stripe, {"protect": False}),
            ("late retry", stripe, {"record_expire_hours": 24}),
        ]:
            self.assert_check(5, text, routes={"events": {"webhook": webhook, **more}})

    def test_text_around_a_parameter(self) -> None:
        self.start(routes={"cancel": route("/v{n}/orders/{id}:cancel", key_expression="#parameters['id']"),
                           "edit": route("/v{n}/orders/{id}")})
        first = self.assert_fresh(self.post(None, target="/v1/orders/7:cancel"))
        self.assertEqual(self.service.last.get("Idempotency-Key"), "7")
        self.assert_replay(self.post(None, target="/v1/orders/7:cancel"), first)
        self.post(None, target="/v1/orders/7%3ACancel")
        for target in ("/v1/orders/7:pay", "/v1/orders/:cancel"):
            self.assert_problem(self.post(None, target=target), 400, "key-missing")
        self.assert_runs(1)

    def test_records_follow_a_new_route_with_such_text(self) -> None:
        self.start(routes={"all": route("/**")})
        first = self.post(target="/orders/7:cancel")
        self.configure(routes={"all": route("/**"), "cancel": route("/orders/{id}:cancel")})
        self.assertTrue(self.gateway.reload())
        self.assert_replay(self.post(target="/orders/7:cancel"), first)


if __name__ == "__main__":
    main()
