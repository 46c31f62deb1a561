"""A client of the admin API, on top of the gateway's test support."""
import base64
import json
import re
import socket
import subprocess
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/gateway"))

from support import NEBIS, GatewayTest, eventually, free_port, main, route, token_header  # noqa: E402
from wire import PATIENCE, Connection, Service, request  # noqa: E402

__all__ = ["NEBIS", "ORDER_FIELD", "ROOT", "AdminTest", "Client", "basic", "eventually", "free_port", "main", "route"]

ORDER_FIELD = {"business_fields": {"order": "#body.order"}}


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class Client:
    def __init__(self, port, headers=None, base="", source="127.0.0.1"):
        self.port, self.headers, self.base, self.source = port, headers or {}, base, source

    @staticmethod
    def with_token(port, base=""):
        """A client that sends the token, if the dashboard at `base` has no login."""
        return Client(port, token_header(port, base))

    def but(self, headers=None, source="127.0.0.1"):
        return Client(self.port, self.headers | (headers or {}), self.base, source)

    def begin(self, method, target, body=None, headers=None):
        sock = socket.create_connection(("127.0.0.1", self.port), PATIENCE, (self.source, 0))
        headers = {"Host": f"127.0.0.1:{self.port}"} | (headers or {}) | self.headers
        return Connection(sock).send(request(method, target, headers, body))

    def send(self, method, target, body=None, headers=None):
        with self.begin(method, target, body, headers) as connection:
            return connection.response(method)

    def get(self, path):
        return self.send("GET", f"{self.base}/api/v1/{path}")

    def post(self, path, body):
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        return self.send("POST", f"{self.base}/api/v1/{path}", body, {"Content-Type": "application/json"})

    def read(self, path):
        response = self.get(path)
        assert response.status == 200, response
        return response.json()

    def act(self, record, action, **members):
        return self.post(f"records/{record['id']}/{action}",
                         {"version": record["version"], "reason": "checked", **members})

    def find(self, key):
        """Waits for the record, because its search entries are written in the background."""
        [record] = eventually(lambda: self.post("records/search", {"text": key}).json()["records"], f"the key {key}")
        return record


class AdminTest(GatewayTest):
    def start_admin(self, dashboard=None, top=None, pay=None, more_routes=None, **gateway):
        """Starts a gateway on SQLite with the routes `pay` and `ship`."""
        routes = {"pay": route("/pay", **(pay or {})), "ship": route("/ship"), "default": {"protect": False},
                  **(more_routes or {})}
        top = {"analysis": {"interval_millis": 200}, **({"dashboard": dashboard} if dashboard else {}), **(top or {})}
        self.start(top=top, store="sqlite", routes=routes, **gateway)
        page = re.search(r"dashboard on http://[^/\s]+(\S*)/\n", self.gateway.log())
        port = int(re.search(r"admin on http://\S+:(\d+)", self.gateway.log())[1])
        self.api = Client.with_token(port, page[1] if page else "")
        return self.api

    def start_dashboard(self, *arguments, port=0):
        log = self.folder / "dashboard.log"
        with open(log, "wb") as errors:
            self.dashboard = self.spawn([NEBIS, "dashboard", "--listen", f"127.0.0.1:{port}", *arguments],
                                        stderr=errors)

        def ready():
            assert self.dashboard.poll() is None, log.read_text()
            return re.search(r"listening on http://127.0.0.1:(\d+)(\S*)/\n", log.read_text())
        found = eventually(ready, "the dashboard to listen")
        return Client(int(found[1]), token_header(int(found[1]), found[2]), found[2])

    def htpasswd(self, user, password, *options):
        file = self.folder / "users"
        file.touch()
        subprocess.run(["htpasswd", "-i", *options, file, user], input=password.encode(), check=True,
                       capture_output=True)

    def pay(self, key, *arguments, **options):
        return self.post(key, *arguments, target="/pay", **options)

    def pay_order(self, order, **options):
        """Its key is a UUID that does not show the order."""
        return self.pay(str(uuid.uuid5(uuid.NAMESPACE_OID, order)), json.dumps({"order": order}).encode(), **options)

    def lose_orders(self, orders, **options):
        """Sends payments whose outcome stays unknown."""
        self.service.handler = lambda connection, _: connection.reply(504)
        with ThreadPoolExecutor(8) as pool:
            self.assertEqual(set(pool.map(lambda order: self.pay_order(order, **options).status, orders)), {504})
        self.service.handler = Service.create

    def unknown(self, key, handler=lambda connection, _: connection.close(), api=None, **options):
        """Sends a payment that fails upstream, and returns its record once that has its cause."""
        self.service.handler = handler
        self.assertIn(self.pay(key, **options).status, (502, 504))
        self.service.handler = Service.create
        api = api or self.api
        path = "records/" + api.find(key)["id"]
        return eventually(lambda: (record := api.read(path))["cause"] and record["cause"]["detail"] and record,
                          "the cause")

    def assert_refused(self, response, status, code, text=""):
        self.assertEqual((response.status, response.get("Content-Type")), (status, "application/problem+json"),
                         response)
        self.assertEqual(response.json()["code"], code, response)
        self.assertIn(text, response.json()["detail"] + response.json()["hint"])

    def assert_result(self, response, result="done"):
        self.assertEqual((response.status, response.json().get("result")), (200, result), response)
        return response.json()["record"]
