#!/usr/bin/env python3
"""TLS towards clients and towards the service."""
import os
import shutil
import socket
import ssl
import tempfile
from pathlib import Path

from pki import Certificate
from support import GatewayTest, eventually, main, order
from wire import Connection, head, request


class Tls(GatewayTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.authority = Certificate(folder, "authority")
        cls.local, cls.renewed = (Certificate(folder, name, cls.authority) for name in ("local", "renewed"))
        cls.named = Certificate(folder, "named", cls.authority, "DNS:inner.test")
        cls.foreign = Certificate(folder, "foreign", Certificate(folder, "other-authority"))

    def install(self, certificate, key):
        shutil.copy(certificate.file, self.folder / "cert.pem")
        shutil.copy(key.key, self.folder / "key.pem")

    def start_listener(self, **settings):
        self.install(self.local, self.local)
        self.start(tls={"cert_file": "cert.pem", "key_file": "key.pem"}, **settings)
        self.gateway.tls = self.authority.client_context()

    def upstream(self, context, **settings):
        self.service = self.serve(tls=context)
        return {"default": {"urls": self.service.url, "ca_file": self.authority.file, **settings}}

    def presented(self):
        with self.gateway.connect() as connection:
            return connection.socket.getpeercert()["subject"][0][0][1]

    def test_both_sides(self):
        self.start_listener(upstreams=self.upstream(self.local.server_context()))
        self.assertTrue(self.gateway.url.startswith("https://"))
        first = self.assert_fresh(self.post())
        self.assert_replay(self.post(), first)
        self.assertEqual(self.service.last.get("X-Forwarded-Proto"), "https")
        self.service.handler = lambda connection, message: connection.reply(200, message.body)
        body, connection = os.urandom(12 << 20), self.connect()
        self.assertTrue(connection.send(request("PUT", "/", {}, body)).response().body == body)
        connection.send(b"".join(order(key, b"%d" % key) for key in range(300)))
        self.assertEqual([connection.response().json() for _ in range(300)], list(range(300)))

    def test_upgrade(self):
        self.start_listener(upstreams=self.upstream(self.local.server_context()))
        fields = {"Connection": "Upgrade", "Upgrade": "websocket"}
        self.service.handler = lambda connection, _: connection.send(head("HTTP/1.1 101 OK", fields)).send(
            connection.read(100_000)).close()
        connection = self.connect().send(request("GET", "/", fields))
        self.assertEqual(connection.head().status, 101)
        self.assertEqual(connection.send(b"x" * 100_000).rest(), b"x" * 100_000)

    def test_offers_only_http_1_1(self):
        self.start_listener()
        self.gateway.tls.set_alpn_protocols(["h2", "http/1.1"])
        self.assertEqual(self.connect().socket.selected_alpn_protocol(), "http/1.1")

    def test_versions(self):
        self.start_listener()
        for option, code in (("-tls1_1", 1), ("-tls1_2", 0), ("-tls1_3", 0)):
            result = self.run_program("sh", "-c", f"openssl s_client -connect 127.0.0.1:{self.gateway.port} {option} "
                                      "-cipher DEFAULT@SECLEVEL=0 </dev/null")
            self.assertEqual(result.returncode, code, option)

    def test_plain_and_silent_clients_are_closed(self):
        self.start_listener(header_timeout_millis=500)
        for data in (order(), b"", b"\x16\x03\x01"):
            with Connection(socket.create_connection(("127.0.0.1", self.gateway.port))) as connection:
                self.assertNotIn(b" 201 ", connection.send(data).rest())
        self.assert_runs(0)

    def test_reload_replaces_the_certificate(self):
        self.start_listener()
        old = self.connect()
        self.install(self.renewed, self.local)
        self.assertFalse(self.gateway.reload())
        self.assertEqual(self.presented(), "local")
        self.install(self.renewed, self.renewed)
        self.assertTrue(self.gateway.reload())
        self.assertEqual(self.presented(), "renewed")
        self.assert_fresh(old.send(order()).response())

    def test_wrong_certificate_gets_no_request_and_releases_the_key(self):
        for certificate in (self.foreign, self.named):
            self.start(upstreams=self.upstream(certificate.server_context()))
            self.assert_problem(self.post(), 502, "upstream-unreachable")
            self.assert_runs(0)
            eventually(lambda: "certificate" in self.gateway.log(), "the cause in the log")
            self.service.tls = self.local.server_context()
            self.assert_fresh(self.post())

    def test_private_authority_is_not_trusted_by_default(self):
        self.service = self.serve(tls=self.local.server_context())
        self.start()
        self.assert_problem(self.post(), 502, "upstream-unreachable")

    def test_server_name_and_client_certificate(self):
        context, names = self.named.server_context(), []
        context.sni_callback = lambda _, name, __: names.append(name)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(self.authority.file)
        self.start(upstreams=self.upstream(context, server_name="inner.test", cert_file=self.local.file,
                                           key_file=self.local.key))
        self.assert_fresh(self.post())
        self.assertEqual(names, ["inner.test"])

    def test_handshake_that_never_ends_releases_the_key(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            url = f"https://127.0.0.1:{silent.getsockname()[1]}"
            self.start(upstreams={"default": {"urls": url, "connect_timeout_millis": 200}})
            for _ in range(2):
                self.assert_problem(self.post(), 502, "upstream-unreachable")


if __name__ == "__main__":
    main()
