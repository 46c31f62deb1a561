#!/usr/bin/env python3
"""A client and an operator's script as they were written for the gateway of Nebis 0.2.0.

usage: gateway_user.py NEBIS_PROGRAM write|verify CONFIG [a.b=c ...]
"""
import gzip
import http.client
import http.server
import json
import re
import subprocess
import sys
import threading
import unittest

NEBIS, MODE, CONFIG, *SETTINGS = sys.argv[1:]
OPTIONS = ["--config", CONFIG, *(f"--set={setting}" for setting in SETTINGS)]
RECORD_MEMBERS = {"id", "operation", "status", "version", "attempts", "key", "caller", "tenant", "created", "updated",
                  "expires", "lease_expires", "instance", "data_source", "table", "archived", "has_resolver", "cause"}


class Service(http.server.BaseHTTPRequestHandler):
    paths = []

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.paths.append(self.path)
        body = f"{self.path} for {self.headers['Idempotency-Key']}".encode()
        self.send_response(502 if "/13/" in self.path else 201)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def send(address, method, path, body=None, headers=None):
    connection = http.client.HTTPConnection(address, timeout=60)
    try:
        connection.request(method, path, body, {"Content-Type": "application/json", **(headers or {})})
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()
    finally:
        connection.close()


def nebis(*arguments):
    return json.loads(subprocess.check_output([NEBIS, *arguments, *OPTIONS, "-o", "json"]))


class Gateway(unittest.TestCase):
    def setUp(self):
        service = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service))
        threading.Thread(target=service.serve_forever, daemon=True).start()
        self.addCleanup(service.shutdown)
        gateway = self.enterContext(subprocess.Popen(
            [NEBIS, "gateway", *OPTIONS, "--upstream", f"http://127.0.0.1:{service.server_port}"],
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True))
        self.addCleanup(gateway.terminate)
        self.addresses, log = {}, ""
        for line in gateway.stderr:
            log += line
            self.addresses.update(re.findall(r"(listening|admin) on http://([\d.:]+)", line))
            if len(self.addresses) == 2:
                return
        self.fail(log)

    def post(self, path, body, headers):
        return send(self.addresses["listening"], "POST", path, body, headers)

    def expect_replay(self, path, body, headers, answer, marker="Idempotency-Replayed"):
        if MODE == "write":
            self.post(path, body, headers)
        status, reply_headers, text = self.post(path, body, headers)
        self.assertEqual((status, reply_headers[marker], text), (201, "true", answer))

    def expect_problem(self, reply, status, name):
        self.assertEqual((reply[0], json.loads(reply[2])["type"]), (status, f"urn:nebis:problem:{name}"))

    def test_clients_and_operators(self):
        ada = {"Idempotency-Key": "order-5f0c7a1e-93b4", "Authorization": "Bearer ada"}
        self.expect_replay("/orders", gzip.compress(b'{"item": "tea"}'), ada | {"Content-Encoding": "gzip"},
                           "/orders for order-5f0c7a1e-93b4")
        self.expect_problem(self.post("/orders", '{"item": "jam"}', ada), 422, "mismatch")
        self.expect_problem(self.post("/orders", '{"item": "tea"}', ada | {"Authorization": "Bearer bob"}),
                            409, "other-credential")
        self.expect_replay("/orders/7/pay", "{}", {"X-Api-Key": "key-1"}, "/orders/7/pay for 7")
        self.expect_replay("/charges", "{}", {"Idempotency-Key": "c-1"}, "/charges for c-1", "Idempotent-Replayed")
        if MODE == "write":
            self.post("/orders/13/pay", "{}", {"X-Api-Key": "key-1"})
        self.expect_problem(self.post("/orders/13/pay", "{}", {"X-Api-Key": "key-1"}), 409, "outcome-unknown")
        self.assertEqual(len(Service.paths), 4 if MODE == "write" else 0)

        [record] = nebis("records", "list", "--status", "unknown", "--operation", "payments")
        self.assertLessEqual(RECORD_MEMBERS, set(record))
        self.assertLessEqual({"requests", "replays", "mismatches", "unknown"},
                             set(nebis("stats", "--since", "1h")["totals"]))
        admin = self.addresses["admin"]
        for path in ("/", "/healthz", "/livez", f"/api/v1/records/{record['id']}", "/api/v1/records?status=unknown",
                     "/api/v1/audit", "/api/v1/stats", "/api/v1/operations", "/api/v1/status", "/api/v1/session"):
            self.assertEqual(send(admin, "GET", path)[0], 200, path)
        metrics = send(admin, "GET", "/metrics")[2]
        for name in ("nebis_requests_total", "nebis_gateway_requests_total", "nebis_gateway_connections"):
            self.assertIn(name, metrics)
        if MODE == "verify":
            action = {"version": record["version"], "reason": "paid", "outcome": "happened", "status": 201, "body": "ok"}
            self.assertEqual(send(admin, "POST", f"/api/v1/records/{record['id']}/settle", json.dumps(action))[0], 200)
            self.expect_replay("/orders/13/pay", "{}", {"X-Api-Key": "key-1"}, "ok")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
