# SPDX-License-Identifier: Apache-2.0
"""Redis: alone, with TLS, with an ACL, behind Sentinels and as a Cluster."""
import os
import socket
import ssl

from .base import HOST, Server, need, wait_until
from .redis_users import documented_users, sentinel_users

ADMIN_PASSWORD = "admin-secret"  # of the user `default`


def encoded(*words: str) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word.encode()) for word in words)


class Redis(Server):
    def __init__(self, *arguments):
        self.program = need("redis-server", "redis-server")
        super().__init__(*arguments)
        self.password = ADMIN_PASSWORD if self.strict else None

    def command(self):
        # Only loopback reaches it; protected mode would refuse the other addresses of that, as networks of their own have.
        command = [self.program, "--bind", HOST, "--protected-mode", "no", "--dir", self.dir, "--save", "",
                   "--appendonly", "yes", "--appendfsync", "no" if self.quick else "always"]
        command += [word for user in documented_users(self.program) for word in ("--user", *user)]
        if self.password:
            command += ["--requirepass", self.password]
        if not self.tls:
            return command + ["--port", str(self.port)]
        return command + ["--port", "0", "--tls-port", str(self.port), "--tls-cert-file", self.ca,
                          "--tls-key-file", self.key, "--tls-ca-cert-file", self.ca, "--tls-auth-clients", "no"]

    def call(self, *words):
        """The start of the reply to one command."""
        with socket.create_connection((HOST, self.port), timeout=2) as plain:
            link = plain
            if self.tls:
                link = ssl.create_default_context(cafile=self.ca).wrap_socket(plain, server_hostname="localhost")
            if self.password:
                link.sendall(encoded("AUTH", self.password))
                link.recv(4096)
            link.sendall(encoded(*words))
            reply = link.recv(4096)
            if self.tls:
                link.close()
            return reply

    def ready(self):
        return self.call("PING").startswith(b"+PONG")


class RedisTls(Redis):
    tls = True


class RedisAcl(Redis):
    """User `app` with password `app-secret` has the documented rights of the lock and of `nebis v1`; the default user none."""

    rights = ("~idempotent:* resetchannels &idempotent:* +@connection +get +getrange +set +del +pttl +pexpire +publish "
              "+subscribe +eval +evalsha +role +scan +type")

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.password = None

    def command(self):
        return super().command() + ["--user", "default", "off",
                                   "--user", "app", "on", ">app-secret", *self.rights.split()]

    def ready(self):
        return self.call("AUTH", "app", "app-secret").startswith(b"+OK")


class RedisNode(Redis):
    """A member of a group. It has a configuration file because Sentinel and Cluster write down there what changed."""

    def __init__(self, name, base, quick, *lines, sentinel=False):
        super().__init__(name, base, quick)
        self.file, self.sentinel = os.path.join(self.dir, "redis.conf"), sentinel
        lines = [f"bind {HOST}", "protected-mode no", f"port {self.port}", f"dir {self.dir}", *lines]
        if self.password:
            lines += [f"requirepass {self.password}",
                      f"sentinel auth-pass nebis {self.password}" if sentinel else f"masterauth {self.password}"]
        if sentinel:
            lines += [" ".join(("user", *user)) for user in sentinel_users(self.program)]
        else:
            lines += ['save ""', "appendonly yes", f"appendfsync {'no' if quick else 'always'}",
                      "repl-diskless-sync-delay 0"]
            lines += [" ".join(("user", *user)) for user in documented_users(self.program, "cluster-enabled yes" in lines)]
        with open(self.file, "w") as file:
            file.write("\n".join(lines) + "\n")

    def command(self):
        return [self.program, self.file] + (["--sentinel"] if self.sentinel else [])


def sentinels(name, base, quick, keep):
    """A primary, a replica and three Sentinels that call the primary `nebis`."""
    primary = keep(RedisNode(f"{name}-primary", base, quick))
    replica = keep(RedisNode(f"{name}-replica", base, quick, f"replicaof {HOST} {primary.port}"))
    watchers = [keep(RedisNode(f"{name}-{n}", base, quick, f"sentinel monitor nebis {HOST} {primary.port} 2",
                               "sentinel down-after-milliseconds nebis 500", "sentinel failover-timeout nebis 2000",
                               sentinel=True)) for n in (1, 2, 3)]
    wait_until(lambda: b"master_link_status:up" in replica.call("INFO", "replication"), f"{name}: replication")
    for watcher in watchers:  # each knows both others and the replica: only then can it fail over
        wait_until(lambda w=watcher: b"slaves=1,sentinels=3" in w.call("INFO", "sentinel"), f"{name}: quorum")


def cluster(name, base, quick, keep):
    """Three primaries with a replica each."""
    cli = need("redis-cli", "redis-tools")
    nodes = [keep(RedisNode(f"{name}-{n}", base, quick, "cluster-enabled yes", "cluster-node-timeout 1000"))
             for n in range(1, 7)]
    login = ["-a", nodes[0].password] if nodes[0].password else []
    nodes[0].tool([cli, *login, "--cluster", "create", *(f"{HOST}:{node.port}" for node in nodes),
                   "--cluster-replicas", "1", "--cluster-yes"])
    for node in nodes:
        wait_until(lambda n=node: b"cluster_state:ok" in n.call("CLUSTER", "INFO"), f"{name}: cluster_state:ok")
        wait_until(lambda n=node: any(word in n.call("INFO", "replication")
                                      for word in (b"master_link_status:up", b"connected_slaves:1")),
                   f"{name}: replication")


KINDS = {"redis": Redis, "redis-tls": RedisTls, "redis-acl": RedisAcl}
GROUPS = {"redis-sentinel": sentinels, "redis-cluster": cluster}
