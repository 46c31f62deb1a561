#!/usr/bin/env python3
"""The configurations on the gateway's pages work, and so does nginx with retries in front of two gateways."""
import os
import re
import shutil
import socket

from support import HERE, NEBIS, GatewayTest, eventually, free_port, main, order, route
from wire import Connection, chunk, head, request

PAGES = ["docs/gateway/guide.md", "gateway/proxy/README.md"]
GUIDE = "".join((HERE.parents[1] / page).read_text() for page in PAGES)


def blocks(language):
    return re.findall(f"```{language}\n(.*?)```", GUIDE, re.DOTALL)


class Guide(GatewayTest):
    def test_every_configuration_is_valid(self):
        secret = self.folder / "secret"
        secret.write_text("0123456789abcdefghijklmnopqrstuvwxyz")
        secret.chmod(0o600)
        self.assertGreater(len(blocks("yaml")), 1)
        for text in blocks("yaml"):
            with self.subTest(text):
                (self.folder / "nebis.yaml").write_text(re.sub(r"/run/secrets/[\w-]+", str(secret), text))
                result = self.run_program(NEBIS, "gateway", "-t", "--config", "nebis.yaml")
                self.assertEqual(result.returncode, 0, result.stderr)


class Nginx(GatewayTest):
    def setUp(self):
        """Runs the guide's nginx configuration in front of two gateways that share a store."""
        super().setUp()
        settings = {"routes": {"orders": route(duplicate_handler="wait", wait_millis="30s")}, "store": "sqlite",
                    "trusted_proxies": "127.0.0.1"}
        self.gateways, self.port = [self.start(**settings), self.start(**settings)], free_port()
        [text] = blocks("nginx")
        for old, new in [("10.0.0.11:8080", f"127.0.0.1:{self.gateways[0].port}"),
                         ("10.0.0.12:8080", f"127.0.0.1:{self.gateways[1].port}"),
                         ("listen 80;", f"listen 127.0.0.1:{self.port};"), ("read_timeout 75s", "read_timeout 3s")]:
            self.assertIn(old, text)
            text = text.replace(old, new)
        paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(
            f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {paths} {text} }}")
        nginx = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin") or "nginx"
        self.spawn([nginx, "-p", self.folder, "-c", "nginx.conf", "-e", "nginx.log"])
        self.wait_for_port(self.port)
        self.client = self.enterContext(Connection(socket.create_connection(("127.0.0.1", self.port))))

    def test_retry_after_a_timeout_gets_the_first_response(self):
        gate = self.hold()
        self.client.send(order())
        eventually(lambda: "timed out" in (self.folder / "nginx.log").read_text(), "nginx to try the second gateway")
        gate.set()
        response = self.client.response()
        self.assertEqual((response.status, response.json(), response.get("Idempotency-Replayed")),
                         (201, {"run": 1}, "true"))
        self.assert_runs(1)
        self.assertEqual([self.service.last.get(name) for name in ("Host", "X-Forwarded-For")],
                         ["shop.test", "127.0.0.1, 127.0.0.1"])

    def test_event_stream_and_websocket(self):
        gate = self.gate()
        self.service.handler = lambda connection, _: (
            connection.start_stream().send(chunk(b"data: 1\n\n")), gate.wait(), connection.send(chunk(b"")))
        message = self.client.send(request("GET", "/events")).head()
        self.assertEqual(self.client.chunks(9), b"data: 1\n\n")
        gate.set()
        self.client.body(message)
        fields = {"Connection": "upgrade", "Upgrade": "websocket"}
        self.service.handler = lambda connection, _: connection.send(head("HTTP/1.1 101 OK", fields)).send(
            connection.read(4))
        self.assertEqual(self.client.send(request("GET", "/chat", fields)).head().status, 101)
        self.assertEqual(self.client.send(b"ping").read(4), b"ping")


if __name__ == "__main__":
    main()
