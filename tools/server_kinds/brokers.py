# SPDX-License-Identifier: Apache-2.0
"""RabbitMQ and Kafka. Both take TLS on the port 10000 above their own."""
import json
import os
import pathlib
import shlex
import socket
from collections.abc import Callable, Sequence

from .base import HOST, Failure, Server, free_port, need
from .maven import jars, java_tool


class Broker(Server):
    """Beside the certificate to trust are client.pem and client-key.pem, which identify the user `app`."""

    tls = True

    def __init__(self, name: str, base: str, quick: bool) -> None:
        super().__init__(name, base, quick)
        self.home = pathlib.Path(self.dir)
        self.tool([need("openssl", "openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt",
                   "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj", "/CN=app", "-CA", self.ca,
                   "-CAkey", self.key, "-addext", "basicConstraints=CA:FALSE", "-keyout", "client-key.pem",
                   "-out", "client.pem"])


class RabbitMq(Broker):
    """The script `ctl` beside the certificate runs rabbitmqctl on this node."""

    PROGRAMS = os.environ.get("NEBIS_RABBITMQ_BIN", "/usr/lib/rabbitmq/bin")

    def __init__(self, name: str, base: str, quick: bool) -> None:
        if not os.path.exists(f"{self.PROGRAMS}/rabbitmq-server"):
            raise Failure("RabbitMQ is missing: package rabbitmq-server; `make deps` installs it", 3)
        super().__init__(name, base, quick)
        definitions = self.write("definitions.json", json.dumps({
            "vhosts": [{"name": "/"}, {"name": "tenant"}],
            "users": [{"name": user, "password": f"{user}-secret", "tags": ""} for user in ("admin", "app")],
            "permissions": [{"user": "admin", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"},
                            {"user": "admin", "vhost": "tenant", "configure": ".*", "write": ".*", "read": ".*"},
                            {"user": "app", "vhost": "/", "configure": r"\.dead-letter$", "write": r"^amq\.default$",
                             "read": ".*"}]}))
        cluster = free_port()
        loopback = "-kernel inet_dist_use_interface {127,0,0,1}"
        self.variables = {
            "HOME": self.dir, "LANG": "C.UTF-8", "ERL_EPMD_ADDRESS": HOST, "ERL_EPMD_PORT": str(cluster + 10000),
            "RABBITMQ_NODENAME": "nebis@localhost", "RABBITMQ_DIST_PORT": str(cluster),
            "RABBITMQ_MNESIA_BASE": f"{self.dir}/data", "RABBITMQ_LOG_BASE": self.dir, "RABBITMQ_LOGS": "-",
            "RABBITMQ_CONF_ENV_FILE": self.write("env.conf"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": self.write("plugins", "[rabbitmq_auth_mechanism_ssl]."),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": f"+S 2 +sbwt none +sbwtdcpu none +sbwtdio none {loopback}",
            "RABBITMQ_CTL_ERL_ARGS": f"+S 1 +sbwt none {loopback}",
            "RABBITMQ_CONFIG_FILE": self.write(
                "rabbitmq.conf", f"listeners.tcp.1 = {HOST}:{self.port}",
                f"listeners.ssl.1 = {HOST}:{self.port + 10000}",
                f"ssl_options.cacertfile = {self.ca}", f"ssl_options.certfile = {self.ca}",
                f"ssl_options.keyfile = {self.key}", "ssl_options.verify = verify_peer",
                "ssl_options.fail_if_no_peer_cert = false", "ssl_cert_login_from = common_name",
                "auth_mechanisms.1 = PLAIN", "auth_mechanisms.2 = EXTERNAL", f"load_definitions = {definitions}"),
        }
        settings = shlex.join(f"{key}={value}" for key, value in self.variables.items())
        os.chmod(self.write("ctl", "#!/bin/sh", f'exec env {settings} {self.PROGRAMS}/rabbitmqctl "$@"'), 0o700)

    def environment(self) -> dict[str, str]:
        return {**(super().environment() or os.environ), **self.variables}

    def command(self) -> list[str]:
        return [f"{self.PROGRAMS}/rabbitmq-server"]

    def ready(self) -> bool:
        """The listeners open last."""
        with socket.create_connection((HOST, self.port + 10000), timeout=2), \
                socket.create_connection((HOST, self.port), timeout=2):
            return True


class Kafka(Broker):
    """The plain port has all rights. The TLS port wants SASL, and the port in the file `mtls-port` beside the
    certificate wants a client certificate; there the user `app` has the rights that ACLs give it."""

    def __init__(self, name: str, base: str, quick: bool, node: int = 1, mutual_ports: Sequence[int] = ()) -> None:
        """The nodes of a cluster get the same `mutual_ports`, one for each node."""
        java = java_tool("java")
        classes = jars("kafka") + "/*"
        super().__init__(name, base, quick)
        self.java = [java, "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
                     "-Djava.net.preferIPv4Stack=true", f"-Djava.io.tmpdir={self.dir}", "-cp", classes]
        self.log_start = 0
        mutual_ports = mutual_ports or [free_port()]
        mutual, nodes = mutual_ports[node - 1], len(mutual_ports)
        voters = ",".join(f"{number}@{HOST}:{port + 10000}" for number, port in enumerate(mutual_ports, 1))
        self.write("mtls-port", str(mutual))
        keystore = self.write("server.pem", pathlib.Path(self.key).read_text(), pathlib.Path(self.ca).read_text())
        listeners = f"PLAINTEXT://{HOST}:{self.port},SASL_SSL://{HOST}:{self.port + 10000},SSL://{HOST}:{mutual}"
        login = "listener.name.sasl_ssl.{}.sasl.jaas.config=org.apache.kafka.common.security.{} required{};"
        self.settings = self.write(
            "server.properties", "process.roles=broker,controller", f"node.id={node}", f"log.dirs={self.dir}/data",
            f"controller.quorum.voters={voters}", "controller.listener.names=CONTROLLER",
            f"listeners={listeners},CONTROLLER://{HOST}:{mutual + 10000}", f"advertised.listeners={listeners}",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL",
            "ssl.keystore.type=PEM", f"ssl.keystore.location={keystore}", "ssl.truststore.type=PEM",
            f"ssl.truststore.location={self.ca}", "ssl.client.auth=required",
            "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
            login.format("plain", "plain.PlainLoginModule", ' user_app="app-secret"'),
            login.format("scram-sha-512", "scram.ScramLoginModule", ""),
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:ANONYMOUS", "auto.create.topics.enable=false",
            f"default.replication.factor={nodes}", f"min.insync.replicas={nodes // 2 + 1}",
            f"offsets.topic.replication.factor={nodes}", "offsets.topic.num.partitions=1",
            "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
            "transaction.state.log.num.partitions=1",
            # Small and quick: groups form at once, and a killed node or consumer is soon missed.
            "num.network.threads=1", "num.io.threads=2", "background.threads=2",
            "log.cleaner.dedupe.buffer.size=2097152",
            "group.initial.rebalance.delay.ms=0", "group.min.session.timeout.ms=1000",
            "broker.heartbeat.interval.ms=500", "broker.session.timeout.ms=6000")
        self.tool([*self.java, "kafka.tools.StorageTool", "format", "-t", "bmViaXMtdGVzdC1rYWZrYQ", "-c", self.settings,
                   "--add-scram", "SCRAM-SHA-512=[name=app,password=app-secret]"])

    def command(self) -> list[str]:
        self.log_start = (self.home / "log").stat().st_size
        return [*self.java, "kafka.Kafka", self.settings]

    def ready(self) -> bool:
        """The ports open long before the node serves."""
        with open(self.home / "log", "rb") as log:
            log.seek(self.log_start)
            return b"Kafka Server started" in log.read()


class CappedKafka(Kafka):
    """It refuses to create a topic for records above 8 MiB."""

    def __init__(self, name: str, base: str, quick: bool) -> None:
        super().__init__(name, base, quick)
        policy = pathlib.Path(__file__).resolve().parent / "kafka_policy/SizeCap.java"
        self.tool([java_tool("javac"), "-proc:none", *self.java[-2:], "-d", ".", str(policy)])
        self.java[-1] += f":{self.dir}"

    def command(self) -> list[str]:
        return [*super().command(), "--override", "create.topic.policy.class.name=SizeCap"]


def kafka_cluster(name: str, base: str, quick: bool, keep: Callable[..., object]) -> None:
    ports = [free_port() for _ in range(3)]
    keep(*(Kafka(f"{name}-{node}", base, quick, node, ports) for node in (1, 2, 3)))


KINDS = {"rabbitmq": RabbitMq, "kafka": Kafka, "kafka-capped": CappedKafka}
GROUPS = {"kafka-cluster": kafka_cluster}
