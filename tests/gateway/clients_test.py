#!/usr/bin/env python3
"""Real clients retry after a lost response, and a Python and a Node service each place the order once."""
import subprocess
import sys

from support import HERE, GatewayTest, main, route
from wire import request

PROGRAMS = HERE / "programs"
SERVICES = {"python": [sys.executable, PROGRAMS / "service.py"], "node": ["node", PROGRAMS / "service.mjs"]}


def build_go(test, name):
    # Without a time limit, because the first build also compiles Go's standard library.
    subprocess.check_call(["go", "build", "-o", name, PROGRAMS / f"{name}.go"], cwd=test.folder)


class GoProxyBehindTheGateway(GatewayTest):
    def test_resends_unless_the_key_header_is_renamed(self):
        build_go(self, "hop")
        hop = self.spawn(["./hop", self.service.url], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        upstream = f"http://127.0.0.1:{int(hop.stdout.readline())}"
        self.service.handler = lambda connection, message: (
            connection.close() if message.method == "POST" else connection.reply(204))
        for header, runs in (("Idempotency-Key", 2), ("X-Operation-Key", 1)):
            self.start(upstream=upstream, headers={"key": header})
            self.get()  # opens the connection that the proxy reuses
            before = self.service.runs
            self.assertEqual(self.post("k1", b"").status, 502)
            self.assert_runs(before + runs)


class Clients(GatewayTest):
    def setUp(self):
        super().setUp()
        services = {name: self.spawn(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
                    for name, command in SERVICES.items()}
        self.start(store="sqlite",
                   upstreams={name: {"urls": f"http://127.0.0.1:{int(service.stdout.readline())}"}
                              for name, service in services.items()},
                   routes={name: route(f"/{name}", "credential-bound", upstream=name) for name in services} |
                          {f"{name}-count": {"paths": f"/{name}", "methods": "GET", "protect": False, "upstream": name}
                           for name in services})
        self.lost = []
        self.network = self.serve(self.lose_first_response)

    def lose_first_response(self, connection, message):
        fields = [field for field in message.headers if field[0].lower() != "content-length"]
        response = self.gateway.exchange(request(message.method, message.target, fields, message.body))
        if message.method == "POST" and message.target not in self.lost:
            self.lost.append(message.target)
            connection.close()
        else:
            marker = [field for field in response.headers if field[0] == "Idempotency-Replayed"]
            connection.reply(response.status, response.body, marker)

    def check(self, *command):
        result = self.run_program(*command, *(f"{self.network.url}/{name}" for name in SERVICES))
        self.assertEqual(result.stdout.splitlines(), ['{"id":1,"item":"tea"} 201 true'] * 2, result.stderr)
        self.assertEqual([self.get(f"/{name}").json() for name in SERVICES], [1, 1])
        # The same client without the lossy network in between.
        result = self.run_program(*command, *(f"{self.gateway.url}/{name}" for name in SERVICES))
        self.assertEqual(result.stdout.splitlines(), ['{"id":1,"item":"tea"} 201 true'] * 2, result.stderr)

    def test_curl(self):
        self.check("curl", "-q", "-sS", "--retry", "2", "--retry-all-errors", "--json", '{"item":"tea"}',
                   "-H", "Idempotency-Key: k1", "-w", r" %{http_code} %header{Idempotency-Replayed}\n")

    def test_python_requests(self):
        self.check("/usr/bin/python3", PROGRAMS / "client.py")  # the interpreter that has Debian's python3-requests

    def test_node_fetch(self):
        self.check("node", PROGRAMS / "client.mjs")

    def test_go(self):
        build_go(self, "client")
        self.check("./client")

    def test_java(self):
        built = self.run_program("javac", "-J-XX:TieredStopAtLevel=1", "-d", ".", PROGRAMS / "Client.java")
        self.assertEqual(built.returncode, 0, built.stderr)
        self.check("java", "-XX:TieredStopAtLevel=1", "-cp", ".", "Client")


if __name__ == "__main__":
    main()
