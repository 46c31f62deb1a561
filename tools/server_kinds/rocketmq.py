# SPDX-License-Identifier: Apache-2.0
"""RocketMQ 5: a name server, two brokers and a proxy in one JVM; see rocketmq_launcher/Launcher.java."""
import contextlib
import json
import os
import pathlib
import socket

from .base import HOST, free_port, need
from .brokers import Broker
from .maven import jars, java_tool

LAUNCHER = pathlib.Path(__file__).resolve().parent / "rocketmq_launcher"
AUTH = "org.apache.rocketmq.auth"
PROXY_AUTH = "org.apache.rocketmq.proxy.auth"


class RocketMq(Broker):
    """The port is the proxy's, with and without TLS. The launcher takes commands on the port 10000 above it."""

    start_seconds = 180

    def __init__(self, name: str, base: str, quick: bool) -> None:
        java = java_tool("java")
        classes = jars("rocketmq") + "/*"
        super().__init__(name, base, quick)
        names = free_port()
        self.name_server = f"{HOST}:{names}"
        opened = [f"--add-opens=java.base/{package}=ALL-UNNAMED"
                  for package in ("java.nio", "sun.nio.ch", "jdk.internal.ref")]
        logging = self.write("logback.xml", '<configuration><root level="OFF"/></configuration>')
        self.java = [java, "-Xms256m", "-Xmx512m", "-XX:MaxDirectMemorySize=1g", "-XX:+UseSerialGC", "-XX:-UsePerfData",
                     "-XX:TieredStopAtLevel=1", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
                     *opened, "-Djava.net.preferIPv4Stack=true", f"-Duser.home={self.dir}",
                     f"-Djava.io.tmpdir={self.dir}",
                     # Without these two, RocketMQ may ask a host on the internet for a name server.
                     f"-Drocketmq.namesrv.addr={self.name_server}", f"-Drocketmq.namesrv.domain={HOST}",
                     "-Drocketmq.broker.diskSpaceWarningLevelRatio=0.99",
                     "-Drocketmq.broker.diskSpaceCleanForciblyRatio=0.99",
                     f"-Drmq.logback.configurationFile={logging}", "-cp", f"{self.dir}:{classes}"]
        self.tool([java_tool("javac"), "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", classes,
                   "-d", ".", str(LAUNCHER / "Launcher.java")])
        self.tool([need("gcc", "gcc"), "-shared", "-fPIC", "-o", "loopback.so", str(LAUNCHER / "loopback.c")])
        self.write("namesrv.conf", f"bindAddress={HOST}", f"listenPort={names}")
        self.configure_broker("broker-a")
        self.configure_broker("broker-b")
        self.write("proxy.json", json.dumps({
            "rocketMQClusterName": "DefaultCluster", "proxyMode": "CLUSTER", "namesrvAddr": self.name_server,
            "localServeAddr": HOST, "grpcServerPort": self.port, "remotingListenPort": names + 10000,
            "enablePrintJstack": False, "rocketmqMQClientNum": 1,
            "tlsTestModeEnable": False, "tlsCertPath": self.ca, "tlsKeyPath": self.key,
            "authenticationEnabled": True, "authorizationEnabled": True,
            "authenticationMetadataProvider": f"{PROXY_AUTH}.ProxyAuthenticationMetadataProvider",
            "authorizationMetadataProvider": f"{PROXY_AUTH}.ProxyAuthorizationMetadataProvider",
            # The defaults are 10 s and 5 s.
            "minInvisibleTimeMillsForRecv": 1000, "grpcClientConsumerMinLongPollingTimeoutMillis": 300}))

    def configure_broker(self, name: str) -> None:
        self.write(
            f"{name}.conf", f"brokerName={name}", f"namesrvAddr={self.name_server}", f"bindAddress={HOST}",
            f"brokerIP1={HOST}", f"brokerIP2={HOST}", "fetchNamesrvAddrByAddressServer=false",
            # It also listens two ports below.
            f"listenPort={free_pair()}", f"haListenPort={free_port()}", f"storePathRootDir={self.dir}/{name}",
            "autoCreateTopicEnable=false", "autoCreateSubscriptionGroup=false", "diskMaxUsedSpaceRatio=95",
            f"authenticationMetadataProvider={AUTH}.authentication.provider.LocalAuthenticationMetadataProvider",
            f"authorizationMetadataProvider={AUTH}.authorization.provider.LocalAuthorizationMetadataProvider",
            # Small files, little work when idle, quick redelivery, and no "busy" on a loaded machine.
            "mappedFileSizeCommitLog=16777216", "mappedFileSizeConsumeQueue=200000", "mappedFileSizeTimerLog=5200000",
            "maxHashSlotNum=10000", "maxIndexNum=400000", "timerFlushIntervalMs=60000", "timerPrecisionMs=1000",
            "reviveQueueNum=1", "reviveInterval=200", "brokerFastFailureEnable=false",
            "osPageCacheBusyTimeOutMills=60000")

    def environment(self) -> dict[str, str]:
        return {**os.environ, "LD_PRELOAD": f"{self.dir}/loopback.so", "ROCKETMQ_HOME": self.dir,
                "NAMESRV_ADDR": self.name_server}

    def command(self) -> list[str]:
        return [*self.java, "Launcher", str(self.port + 10000)]

    def ready(self) -> bool:
        with socket.create_connection((HOST, self.port + 10000), timeout=2):
            return True


def free_pair() -> int:
    """Returns a port that is free, as is the one two below it."""
    while True:
        port = free_port()
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind((HOST, port - 2))
            return port


KINDS = {"rocketmq": RocketMq}
