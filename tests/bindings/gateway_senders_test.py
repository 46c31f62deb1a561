#!/usr/bin/env python3
"""Runs sender_cases.py against the gateway. It needs tests/gateway on PYTHONPATH."""
import sys
import time
import uuid
from pathlib import Path

from support import GatewayTest, main, route


def run_order(connection, message):
    if b"slow" in message.body:
        time.sleep(0.3)
    connection.reply(201, uuid.uuid4().hex.encode())


class GatewaySenders(GatewayTest):
    def test_the_common_cases(self):
        self.service.handler = run_order
        kinds = {"content": {"caller": "credential-bound", "key_rule": "all-parameters"},
                 "public": {"caller": "public", "key_rule": "all-parameters"},
                 "order": {"caller": "credential-bound", "key_expression": "#body.order", "local_cache_millis": 0},
                 "keyed": {"caller": "credential-bound"},
                 "known": {"caller": "login", "local_cache_millis": 0}}
        routes = {name: route(f"/{name}", **settings) for name, settings in kinds.items()}
        self.start(store="sqlite", top={"duplicate_handler": "wait", "wait_millis": 30_000}, routes=routes,
                   trusted_proxies=["127.0.0.0/8"], callers={"login": {"type": "trusted-header", "header": "X-Login"}})
        cases = self.run_program(sys.executable, Path(__file__).resolve().with_name("sender_cases.py"),
                                 str(self.gateway.port))
        self.assertEqual(cases.returncode, 0, cases.stderr)
        self.assert_logged("belongs to another sender")

    def test_a_restart_keeps_the_binding_and_a_listed_name_is_not_compared(self):
        settings = {"store": "sqlite", "top": {"http": {"unbound_names": ["X-Try"]}},
                    "routes": {"cart": route(caller="credential-bound", key_rule="all-parameters")}}
        self.start(**settings)
        first = self.assert_fresh(self.post(None, headers={"User-Agent": "Firefox", "X-Try": "1"}))
        self.gateway.stop()
        self.start(**settings)
        self.assert_problem(self.post(None, headers={"User-Agent": "Safari", "X-Try": "1"}), 409, "other-credential")
        self.assert_replay(self.post(None, headers={"User-Agent": "Firefox", "X-Try": "2"}), first)
        self.assertEqual([line["outcome"] for line in self.gateway.access_log(2)], ["other_credential", "replayed"])
        self.assert_runs(1)


if __name__ == "__main__":
    main()
