#!/usr/bin/env python3
"""A client and an operator's script as they were written for the gateway of Nebis 0.3.0.

usage: gateway_user.py NEBIS_PROGRAM write|verify CONFIG [a.b=c ...]
"""
import hmac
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
USER = {"Idempotency-Key": "refund-5f0c7a1e-93b4", "X-Token": "first", "X-Tenant-Id": "7", "Host": "shop.example"}


class Service(http.server.BaseHTTPRequestHandler):
    requests = 0

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        Service.requests += 1
        self.send_response(201)
        self.send_header("X-Receipt", "r-1")
        self.send_header("Set-Cookie", "session=1")
        if self.path.endswith("/R-13"):
            self.send_header("Idempotency-Outcome", "unknown")
        self.send_header("Content-Length", str(len(self.path)))
        self.end_headers()
        self.wfile.write(self.path.encode())

    def log_message(self, *_):
        pass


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
        log = ""
        for line in gateway.stderr:
            log += line
            if found := re.search(r"listening on http://([\d.:]+)", line):
                self.address = found[1]
                return
        self.fail(log)

    def post(self, path, headers):
        connection = http.client.HTTPConnection(self.address, timeout=60)
        self.addCleanup(connection.close)
        connection.request("POST", path, "{}", {"Content-Type": "application/json", **headers})
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()

    def repeat(self, path, headers):
        if MODE == "write":
            self.post(path, headers)
        return self.post(path, headers)

    def expect_replay(self, path, headers):
        status, reply, text = self.repeat(path, headers)
        self.assertEqual((status, reply["Idempotency-Replayed"], text), (201, "true", path))
        self.assertEqual((reply["X-Receipt"], reply["Set-Cookie"]), ("r-1", None))

    def expect_problem(self, reply, name):
        self.assertEqual((reply[0], json.loads(reply[2])["type"]), (409, f"urn:nebis:problem:{name}"))

    def test_clients_and_operators(self):
        self.expect_replay("/refunds/R-1", USER)
        for other in {"X-Token": "second"}, {"X-Tenant-Id": "8"}, {"Host": "other.example"}:
            self.expect_problem(self.post("/refunds/R-1", USER | other), "other-credential")
        signature = hmac.new(b"compat-only-webhook", b"{}", "sha256").hexdigest()
        self.expect_replay("/hooks/github", {"X-GitHub-Delivery": "d-1", "X-Hub-Signature-256": f"sha256={signature}"})
        unknown = USER | {"Idempotency-Key": "refund-13-7a1e-93b4"}
        self.expect_problem(self.repeat("/refunds/R-13", unknown), "outcome-unknown")
        self.assertEqual(Service.requests, 3 if MODE == "write" else 0)

        [record] = nebis("records", "list", "--field", "refund=R-13")
        self.assertEqual((record["operation"], record["path"], record["fields"]),
                         ("refunds@billing", "/refunds/R-13", {"refund": "R-13"}))
        self.assertEqual(nebis("parked", "list")["messages"], [])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
