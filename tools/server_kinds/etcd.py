# SPDX-License-Identifier: Apache-2.0
"""etcd: alone, with TLS and as a cluster."""
import http.client
import os
import ssl

from .base import HOST, Server, need


class Etcd(Server):
    """Its other members' port is 10000 above the clients'."""

    asks = False  # clients for a certificate

    def __init__(self, *arguments):
        self.program = need("etcd", "etcd-server")
        super().__init__(*arguments)
        self.group = [self]

    def peer_url(self):
        return f"http://{HOST}:{self.port + 10000}"

    def command(self):
        scheme = "https" if self.tls else "http"
        words = [self.program, "--name", self.name, "--data-dir", os.path.join(self.dir, "data"),
                 "--listen-client-urls", f"{scheme}://{HOST}:{self.port}",
                 "--advertise-client-urls", f"{scheme}://{HOST}:{self.port}",
                 "--listen-peer-urls", self.peer_url(), "--initial-advertise-peer-urls", self.peer_url(),
                 "--initial-cluster", ",".join(f"{one.name}={one.peer_url()}" for one in self.group),
                 "--initial-cluster-token", self.group[0].dir]
        # One member waits for nobody; several on one busy machine must not take a pause for a death.
        words += ["--heartbeat-interval", "20", "--election-timeout", "100" if len(self.group) == 1 else "500"]
        if self.quick:
            words += ["--unsafe-no-fsync"]
        if self.tls:
            words += ["--cert-file", self.ca, "--key-file", self.key]
        if self.asks:
            words += ["--client-cert-auth", "--trusted-ca-file", self.ca]
        return words

    def ready(self):
        """It has a leader."""
        context = ssl.create_default_context(cafile=self.ca) if self.tls else None
        if self.asks:
            context.load_cert_chain(self.ca, self.key)
        link = (http.client.HTTPSConnection("localhost", self.port, timeout=2, context=context) if self.tls
                else http.client.HTTPConnection(HOST, self.port, timeout=2))
        try:
            link.request("GET", "/health")
            return b'"true"' in link.getresponse().read(4096)
        except http.client.HTTPException:
            return False
        finally:
            link.close()


class EtcdTls(Etcd):
    tls = True


class EtcdMutualTls(EtcdTls):
    """It asks for a certificate; its own, beside its key, will do."""

    asks = True


def etcd_cluster(name, base, quick, keep):
    members = [Etcd(f"{name}-{n}", base, quick) for n in (1, 2, 3)]
    for member in members:
        member.group = members
    keep(*members)


KINDS = {"etcd": Etcd, "etcd-tls": EtcdTls, "etcd-mutual-tls": EtcdMutualTls}
GROUPS = {"etcd-cluster": etcd_cluster}
