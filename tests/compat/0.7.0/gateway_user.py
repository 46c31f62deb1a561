#!/usr/bin/env python3
"""A client and a service as they were written for the gateway of Nebis 0.7.0.

usage: gateway_user.py NEBIS_PROGRAM write|verify CONFIG [a.b=c ...]
"""
import http.client
import http.server
import re
import subprocess
import sys
import threading
import unittest

NEBIS, MODE, CONFIG, *SETTINGS = sys.argv[1:]
OPTIONS = ["--config", CONFIG, *(f"--set={setting}" for setting in SETTINGS)]


class Service(http.server.BaseHTTPRequestHandler):
    """Responds with the name that the gateway gives the caller."""

    requests = 0

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        Service.requests += 1
        caller = self.headers["Idempotency-Caller"].encode()
        self.send_response(201)
        self.send_header("Content-Length", str(len(caller)))
        self.end_headers()
        self.wfile.write(caller)

    def log_message(self, *_: object) -> None:
        pass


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

    def post(self, key: str) -> tuple[int, str]:
        connection = http.client.HTTPConnection(self.address, timeout=60)
        self.addCleanup(connection.close)
        connection.request("POST", "/tickets", "one seat",
                           {"Host": "shop.example", "X-Api-Key": "compat-only-api-key", "Idempotency-Key": key})
        response = connection.getresponse()
        return response.status, response.read().decode()

    def write(self) -> None:
        self.assertEqual(self.post("recorded")[0], 201)

    def verify(self) -> None:
        status, caller = self.post("recorded")
        self.assertEqual((status, Service.requests), (201, 0))
        # A service stores this name for its resolver, so it must not change.
        self.assertEqual(self.post("new"), (201, caller))
        self.assertEqual(Service.requests, 1)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], f"Gateway.{MODE}"])
