#!/usr/bin/env python3
"""A client and an operator's script as they were written for the gateway of Nebis 0.5.0.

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
import time
import unittest

NEBIS, MODE, CONFIG, *SETTINGS = sys.argv[1:]
OPTIONS = ["--config", CONFIG, *(f"--set={setting}" for setting in SETTINGS)]
BODY = b'{"order": "SO-5", "id": "evt_5"}'
USER = {"Host": "shop.example", "X-Device": "first"}


class Service(http.server.BaseHTTPRequestHandler):
    requests = 0

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        Service.requests += 1
        self.send_response(201)
        self.send_header("Content-Length", "1")
        self.end_headers()
        self.wfile.write(str(Service.requests).encode())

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
        connection.request("POST", path, BODY, {"Content-Type": "application/json", **headers})
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()

    def expect_replay(self, path, headers, number):
        if MODE == "write":
            self.post(path, headers)
        status, reply, text = self.post(path, headers)
        self.assertEqual((status, reply["Idempotency-Replayed"], text), (201, "true", number))

    def test_clients_and_operators(self):
        self.expect_replay("/sales", USER, "1")
        status, _, text = self.post("/sales", USER | {"X-Device": "second"})
        self.assertEqual((status, json.loads(text)["type"]), (409, "urn:nebis:problem:other-credential"))
        now = str(int(time.time()))
        signature = hmac.new(b"compat-only-webhook", now.encode() + b"." + BODY, "sha256").hexdigest()
        event = {"Stripe-Signature": f"t={now},v1={signature}"}
        self.expect_replay("/hooks/stripe?shop=north", event, "2")
        self.expect_replay("/hooks/stripe?shop=south", event, "3")
        self.assertEqual(Service.requests, 3 if MODE == "write" else 0)

        [step] = nebis("records", "list", "--unsettled", "--operation", "checkoutWithFallback.second@market")
        self.assertEqual(step["status"], "unknown")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
