#!/usr/bin/env python3
"""The Envoy route in gateway/proxy/README.md, on a real Envoy with HTTP/2 clients. Envoy is installed from PyPI."""
import json
import re
import socket
import sys
from typing import Any

from support import HERE, GatewayTest, free_port, main, route
from wire import Connection, Message, request

sys.path.append(str(HERE.parents[1] / "tools"))
import downloads

GUIDE = (HERE.parents[1] / "gateway/proxy/README.md").read_text()
FILTERS = "type.googleapis.com/envoy.extensions.filters."


def address(port: int) -> dict[str, Any]:
    return {"address": {"socket_address": {"address": "127.0.0.1", "port_value": port}}}


def bootstrap(port: int, gateway_port: int) -> dict[str, Any]:
    routes = [json.loads(text) for text in re.findall("```json\n(.*?)```", GUIDE, re.DOTALL) if "retry_policy" in text]
    manager = {"@type": FILTERS + "network.http_connection_manager.v3.HttpConnectionManager", "stat_prefix": "shop",
               "route_config": {"virtual_hosts": [{"name": "shop", "domains": ["*"], "routes": routes}]},
               "http_filters": [{"name": "router", "typed_config": {"@type": FILTERS + "http.router.v3.Router"}}]}
    endpoints = [{"lb_endpoints": [{"endpoint": address(gateway_port)}]}]
    return {"static_resources": {
        "listeners": [{**address(port), "filter_chains": [{"filters": [{"name": "http", "typed_config": manager}]}]}],
        "clusters": [{"name": "nebis", "load_assignment": {"cluster_name": "nebis", "endpoints": endpoints}}]}}


class Envoy(GatewayTest):
    def lose_first_response(self, connection: Connection, message: Message) -> None:
        fields = [field for field in message.headers if field[0] != "content-length"]
        with self.gateway.connect() as onward:
            onward.send(request(message.method, message.target, fields, message.body)).socket.shutdown(socket.SHUT_WR)
            response = onward.rest()
        if message.number == 1:
            connection.reset()
        else:
            connection.send(response)

    def test_retry_after_a_reset_gets_the_first_response(self) -> None:
        envoy = downloads.envoy()
        self.start(routes={"orders": route(caller="credential-bound")},
                   trusted_proxies="127.0.0.1")
        network, port = self.serve(self.lose_first_response), free_port()
        (self.folder / "envoy.json").write_text(json.dumps(bootstrap(port, network.port)))
        self.spawn([envoy, "-c", "envoy.json", "--concurrency", "1", "--disable-hot-restart", "-l", "error"])
        self.wait_for_port(port)
        for _ in range(2):
            result = self.run_program("curl", "-si", "--http2-prior-knowledge", f"http://127.0.0.1:{port}/orders",
                                      "-H", "Idempotency-Key: k1", "--json", "{}")
            self.assertRegex(result.stdout, r'(?s)^HTTP/2 201.*idempotency-replayed: true.*\{"run": 1\}$')
        self.assertEqual((network.runs, self.service.runs), (3, 1))


if __name__ == "__main__":
    main()
