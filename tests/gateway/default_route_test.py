#!/usr/bin/env python3
"""A write that has a key is protected, whichever routes there are and whichever header holds the key."""
from support import NEBIS, GatewayTest, main, order, route
from wire import request

WRITES = "POST", "PATCH", "PUT", "DELETE"
OWN_DEFAULT = {"caller": "public", "key_required": False}


class DefaultRoute(GatewayTest):
    def runs_of_two(self, *arguments: object, **options: object) -> int:
        before = self.service.runs
        for _ in range(2):
            self.assertEqual(self.post(*arguments, **options).status, 201)
        return self.service.runs - before

    def test_without_the_gateway_a_retry_runs_again(self) -> None:
        for _ in range(2):
            self.send_directly(order(target="/refunds"))
        self.assert_runs(2)

    def test_other_routes_leave_every_write_protected(self) -> None:
        hook = {"paths": "/hooks", "webhook": {"provider": "stripe", "secret": "s"}}
        for routes in ({}, {"orders": route()}, {"events": hook}, {"all": route("/**")},
                       {"orders": route(), "default": OWN_DEFAULT}):
            self.start(**({"routes": routes} if routes else {}))
            for method in WRITES:
                self.assertEqual(self.runs_of_two(method, target="/refunds", method=method), 1, (routes, method))
            self.assertEqual(self.runs_of_two("read", target="/refunds", method="GET"), 2)
            self.gateway.stop()

    def test_a_route_can_opt_out(self) -> None:
        for name in "default", "all":
            self.start(routes={"orders": route(), name: {"protect": False}})
            for method in WRITES:
                self.assertEqual(self.runs_of_two(method, target="/refunds", method=method), 2)
            self.assertEqual(self.runs_of_two(), 1)

    def test_an_own_default_route_requires_no_key_for_put(self) -> None:
        self.start(routes={"default": {"caller": "public"}, "removals": {"methods": "DELETE", "protect": False}})
        self.assert_problem(self.post(None), 400, "key-missing")
        self.assertEqual([self.runs_of_two(None, method="PUT"), self.runs_of_two(method="DELETE")], [2, 2])

    def test_a_write_that_an_own_default_route_leaves_out_is_logged(self) -> None:
        self.start(routes={"default": OWN_DEFAULT | {"methods": "POST"}})
        self.assertEqual(self.runs_of_two(method="PUT"), 2)
        self.assert_logged("with an idempotency key matched no route")

    def test_general_settings_refuse_nothing_on_other_paths(self) -> None:
        top = {"key_required": True, "key_expression": "#body.item", "compare": "key", "on_unknown": "ask"}
        self.start(top=top, routes={"orders": route(resolver_url="/outcome")})
        self.assertEqual([self.runs_of_two(key, target="/refunds") for key in (None, "a", "b")], [2, 1, 1])

    def test_a_general_need_for_a_caller_stops_the_start(self) -> None:
        self.configure(top={"caller_required": True}, routes={"orders": route(caller="api-key")})
        refused = self.run_program(NEBIS, "gateway", "--config", "nebis.yaml")
        self.assertEqual(refused.returncode, 5)
        self.assertIn("default: {protect: false}", refused.stderr)

    def test_only_the_preflight_of_a_request_with_a_key_is_answered(self) -> None:
        self.start(top={"http": {"cors": {"allowed_origins": ["https://shop.test"]}}}, routes={"orders": route()})

        def preflight(names: str) -> str | None:
            headers = {"Origin": "https://shop.test", "Access-Control-Request-Method": "PUT",
                       "Access-Control-Request-Headers": names}
            return self.gateway.exchange(request("OPTIONS", "/refunds", headers)).get("Access-Control-Allow-Headers")
        self.assertIn("x-idempotency-key", preflight("content-type, x-idempotency-key"))
        self.assertIsNone(preflight("content-type"))
        self.assert_runs(1)

    def test_another_header_holds_the_key(self) -> None:
        self.start(routes={"orders": route(), "events": route("/events", key_from_header="X-Event-Id")})
        for target in "/orders", "/refunds":
            first = self.assert_fresh(self.post(None, headers={"X-Idempotency-Key": "k1"}, target=target))
            seen = self.service.last
            self.assertEqual([seen.get("Idempotency-Key"), seen.get("X-Idempotency-Key")], ["k1", "k1"])
            both = {"x-idempotency-key": "k1", "Shop-Idempotency-Key": "k1"}
            self.assert_replay(self.post(None, headers=both, target=target), first)
            self.assert_replay(self.post("k1", headers={"X-Idempotency-Key": "k2"}, target=target), first)
            self.assert_problem(self.post(None, headers=both | {"Shop-Idempotency-Key": "k2"}, target=target),
                                400, "key-invalid")
        self.assert_problem(self.post(None, headers={"X-Idempotency-Key": "k1"}, target="/events"), 400, "key-missing")
        self.assert_runs(2)


if __name__ == "__main__":
    main()
