#!/usr/bin/env python3
"""A client and an operator's script as they were written for the gateway of Nebis 0.6.0.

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
from typing import Any

NEBIS, MODE, CONFIG, *SETTINGS = sys.argv[1:]
OPTIONS = ["--config", CONFIG, *(f"--set={setting}" for setting in SETTINGS)]
BODY = b'{"order": "SO-6", "id": "evt_6"}'


class Service(http.server.BaseHTTPRequestHandler):
    requests = 0

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        Service.requests += 1
        self.send_response(500)
        self.send_header("Content-Length", "1")
        self.end_headers()
        self.wfile.write(str(Service.requests).encode())

    def log_message(self, *_: object) -> None:
        pass


def nebis(*arguments: str) -> Any:
    return json.loads(subprocess.check_output([NEBIS, *arguments, *OPTIONS, "-o", "json"]))


class Gateway(unittest.TestCase):
    def setUp(self) -> None:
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

    def post(self, path: str, headers: dict[str, str]) -> tuple[int, str]:
        connection = http.client.HTTPConnection(self.address, timeout=60)
        self.addCleanup(connection.close)
        connection.request("POST", path, BODY, {"Content-Type": "application/json", "Host": "shop.example", **headers})
        response = connection.getresponse()
        return response.status, response.read().decode()

    def send_event(self) -> int:
        now = str(int(time.time()))
        signature = hmac.new(b"compat-only-webhook", now.encode() + b"." + BODY, "sha256").hexdigest()
        return self.post("/hooks/stripe", {"Stripe-Signature": f"t={now},v1={signature}"})[0]

    def write(self) -> None:
        self.assertEqual(self.post("/sales", {}), (500, "1"))
        self.assertEqual(self.send_event(), 500)

    def verify(self) -> None:
        self.assertEqual(self.post("/sales", {}), (500, "1"))
        [error] = nebis("records", "list", "--response-status", "5xx", "--operation", "sales@travel")
        nebis("records", "settle", error["id"], "--happened", "--status=201", "--body=7", "--reason=booked", "--yes")
        self.assertEqual(self.post("/sales", {}), (201, "7"))

        self.assertEqual(self.send_event(), 503)
        [held] = nebis("records", "list", "--unsettled", "--operation", "events@travel")
        nebis("records", "settle", held["id"], "--happened", "--reason=booked", "--yes")
        self.assertEqual(self.send_event(), 200)
        self.assertEqual(Service.requests, 0)

        [standing] = nebis("records", "list", "--standing")
        nebis("records", "acknowledge", standing["id"], "--reason=refunded", "--yes")
        self.assertEqual(nebis("records", "list", "--standing"), [])


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], f"Gateway.{MODE}"])
