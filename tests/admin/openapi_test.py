#!/usr/bin/python3
"""dashboard/site/openapi.json describes the real routes, parameters and responses."""
import base64
import json
import re
from urllib.parse import quote

import jsonschema
from admin_support import ROOT, AdminTest, eventually, main
from steps_support import Checkouts
from stores_support import SQLITE

FILE = json.loads((ROOT / "dashboard/site/openapi.json").read_text())
OPERATIONS = {(method.upper(), path.removeprefix("/api/v1/")): operation
              for path, methods in FILE["paths"].items() for method, operation in methods.items()}


def inlined(node):
    """Replaces references, and forbids members that the file does not name."""
    if isinstance(node, list):
        return [inlined(item) for item in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        kind, name = node["$ref"].split("/")[2:]
        return inlined(FILE["components"][kind][name])
    node = {key: inlined(value) for key, value in node.items()}
    for base in node.pop("allOf", []):
        node |= {"required": base.get("required", []) + node.get("required", []),
                 "properties": base["properties"] | node.get("properties", {})}
    return node | {"additionalProperties": False} if "properties" in node else node


def request_schema(operation):
    return inlined(operation["requestBody"]["content"]["application/json"]["schema"])


class OpenApi(Checkouts, AdminTest):
    def test_routes_and_parameters(self):
        source = (ROOT / "dashboard/site/api.cpp").read_text()
        routes = {(method, path): set(re.findall(r'"(\w+)"', names))
                  for method, path, names in re.findall(r'\{"([A-Z]+)",\s+"([^"]+)",\s+\{(.*?)\}', source, re.DOTALL)}
        self.assertEqual(routes, {
            (method, path): set(request_schema(operation)["properties"]) if method == "POST"
            else {one["name"] for one in inlined(operation.get("parameters", [])) if one["in"] == "query"}
            for (method, path), operation in OPERATIONS.items()})

    def test_patterns_agree_with_the_server(self):
        self.start_admin()
        for path, name, texts in [
                ("stats", "range", ["90s", "1440m", "2160h", "2161h", "90d", "91d", "12w", "13w", "0s", "soon"]),
                ("records", "operation", ["pay", "POST /a", "支付", "x" * 256]),
                ("records", "cursor", ["1700000000000.9f2c41d07be35a68", "1.2", "x"]),
                ("records", "from", ["15m", "2026-01-31", "2026-01-31T17:30:00.5+08:00", "2026-13-01", "today"]),
                ("records", "response_status", ["500", "409,5xx", "14", "0", "999", "1xx", "5x", "error"]),
                ("audit", "cursor", ["a" * 32, "a" * 31])]:
            [schema] = [one["schema"] for one in inlined(OPERATIONS["GET", path]["parameters"]) if one["name"] == name]
            for text in texts:
                self.assertEqual(self.api.get(f"{path}?{name}={quote(text)}").status,
                                 200 if re.search(schema["pattern"], text) else 400, (name, text))
        response = self.api.send("TRACE", "/api/v1/records")
        self.assertEqual(response.status, 405)
        self.assertIn("GET", response.get("Allow"))

    def call_bulk_routes(self):
        self.unknown("in-file")
        file = {"content": base64.b64encode(b"key\nin-file\nother\n").decode()}
        self.call("bulk/columns", body=file)
        self.call("bulk/columns", body={"upload": self.call("bulk/uploads", body=file)["id"]})
        job = self.call("bulk/jobs", body={"action": "settle", "file": file, "filter": {"operation": "pay"},
                                           "booking_delay": "5m", "complete": False, "explained": ["9"],
                                           "outcome": "happened", "response": {"body": "paid"}})
        self.assertTrue(eventually(lambda: self.call("bulk/jobs/{id}", 200, job)["plan"], "the plan")["examples"])
        self.call("bulk/jobs/{id}/apply", 200, job, body={"count": 1, "reason": "checked"})
        eventually(lambda: self.call("bulk/jobs/{id}", 200, job)["summary"], "the summary")
        self.call("bulk/jobs/{id}/stop", 200, self.call("bulk/jobs", body={"action": "purge"}), body={})

    def call_step_routes(self) -> None:
        config = self.write_shop("shop.yaml", SQLITE | {"path": "shop.db"})
        self.stop_request(config, "SO-1")
        self.api = self.start_dashboard("--config", config)
        [request] = self.call("records", query="?unfinished=true")["records"]
        self.call("records/{id}", 200, self.call("records/{id}", 200, request)["progress"]["steps"][0])
        for status in (200, 409):
            self.call("records/{id}/accept", status, request, body={"version": request["version"], "reason": "checked"})
        self.leave_effects(config, "SO-2")
        [entry] = self.call("records", query="?standing=true")["records"]
        for status in (200, 409):
            self.call("records/{id}/acknowledge", status, entry, body={"version": entry["version"], "reason": "paid"})

    def call(self, path, status=200, record=None, query="", body=None):
        key = ("GET" if body is None else "POST", path)
        target = path.replace("{id}", record["id"] if record else "") + query
        if body is not None and status == 200:
            jsonschema.validate(body, request_schema(OPERATIONS[key]))
        response = self.api.get(target) if body is None else self.api.post(target, body)
        self.assertEqual(response.status, status, response)
        responses = inlined(OPERATIONS[key]["responses"])
        schema = responses.get(str(status), responses["default"])["content"][response.get("Content-Type")]["schema"]
        jsonschema.validate(response.json(), schema)
        self.called.add((*key, status))
        return response.json()

    def test_responses(self):
        self.called = set()
        resolver = self.serve(lambda connection, _: connection.reply(404))
        self.start_admin({"show_bodies": True}, {"store_request": True}, {"resolver_url": resolver.url})
        for key in ["pay-1", *(f"pay-{number}" for number in range(1, 120))]:  # enough for the lease's p99
            self.pay(key)
        record = self.unknown("lost")
        self.hold()
        self.begin("running", target="/pay")
        eventually(lambda: self.call("stats")["keys"], "the top duplicates")
        eventually(lambda: any(one["lease"]["p99_millis"] is not None for one in self.call("operations")["operations"]),
                   "the lease's figures")
        self.assertEqual(self.call("openapi.json"), FILE)
        for path in ("session", "status", "records", "record-count"):
            self.call(path)
        self.assertTrue(self.call("records/search", body={"text": "pay-1"})["records"])
        for one in (record, self.api.find("pay-1")):
            for query in ("", "?bodies=true"):
                self.call("records/{id}", 200, one, query)
        seen = {"version": record["version"], "reason": "checked"}
        self.call("records/{id}/ask", 200, record, body=seen)
        for status in (200, 409):
            self.call("records/{id}/settle", status, record, body=seen | {"outcome": "happened", "body": {"id": 7}})
        self.call("records/{id}/ask", 409, record, body=seen)
        self.call("records/{id}/purge", 409, record, body=seen | {"status": "unknown"})
        self.call("records/{id}/purge", 200, record, body=seen | {"status": "success"})
        self.call("records/{id}", 404, record)
        self.call_bulk_routes()
        self.assertTrue(self.call("records/list", body={"contains": "pay-", "response_status": "2xx"})["next"])
        self.call("records", 400, query="?limit=0")
        self.assertTrue(self.call("audit", query="?limit=2")["next"])
        self.assertTrue(self.call("audit/actions", query="?limit=2")["next"])
        self.assertTrue(self.call("audit/actions", body={"text": "lost"})["actions"])
        self.call_step_routes()
        self.assertLessEqual({(*key, int(status)) for key, operation in OPERATIONS.items()
                              for status in operation["responses"] if status != "default"}, self.called)


if __name__ == "__main__":
    main()
