# SPDX-License-Identifier: Apache-2.0
"""OpenSearch and Elasticsearch, from their jars. They have Painless, but no security or lifecycle plug-in."""
import contextlib
import http.client
import pathlib
from collections.abc import Callable

from .base import HOST, Server, free_port
from .maven import jars, java_tool

LAUNCHERS = pathlib.Path(__file__).resolve().parent / "search_launcher"


class OpenSearch(Server):
    product, main = "opensearch", "Launcher"
    jvm_options: tuple[str, ...] = ("-Xmx512m", "-XX:TieredStopAtLevel=1")
    start_seconds = 240

    def __init__(self, name: str, base: str, quick: bool) -> None:
        self.classes = jars(self.product) + "/*"
        super().__init__(name, base, quick)
        self.transport_port, self.group = free_port(), [self]
        folder = pathlib.Path(self.dir)
        (folder / "config").mkdir()
        sources = {"Launcher.java", f"{self.main}.java"}
        for source in sources:
            text = (LAUNCHERS / source).read_text()
            (folder / source).write_text(text.replace("org.opensearch", f"org.{self.product}"))
        self.tool([java_tool("javac"), "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC",
                   "-proc:none", "-cp", self.classes, *sources])

    def command(self) -> list[str]:
        settings = {"path.home": self.dir, "node.name": self.name, "network.host": HOST, "http.port": self.port,
                    "path.repo": f"{self.dir}/snapshots",
                    "transport.port": self.transport_port, "indices.breaker.total.use_real_memory": "false",
                    "cluster.routing.allocation.disk.threshold_enabled": "false"}
        if len(self.group) == 1:
            settings["discovery.type"] = "single-node"
        else:
            settings["discovery.seed_hosts"] = ",".join(f"{HOST}:{node.transport_port}" for node in self.group)
            settings["cluster.initial_cluster_manager_nodes"] = ",".join(node.name for node in self.group)
        return [java_tool("java"), *self.jvm_options, "-XX:+UseSerialGC", "-XX:-UsePerfData",
                "-XX:MetaspaceSize=128m", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
                f"-Djava.io.tmpdir={self.dir}", "-Dlog4j2.disable.jmx=true", "-cp", f"{self.dir}:{self.classes}",
                self.main, *(f"{key}={value}" for key, value in settings.items())]

    def ready(self) -> bool:
        """All nodes have joined, and every primary shard has started."""
        with contextlib.closing(http.client.HTTPConnection(HOST, self.port, timeout=10)) as link:
            link.request("GET", f"/_cluster/health?wait_for_status=yellow&wait_for_nodes={len(self.group)}&timeout=2s")
            return link.getresponse().status == 200


class WithHistory(OpenSearch):
    main = "HistoryLauncher"


class Optimized(OpenSearch):
    """For benchmarks: with the optimizing compiler, which costs a short test more than it saves."""

    jvm_options = ("-Xms1g", "-Xmx1g")


class Elasticsearch(OpenSearch):
    product = "elasticsearch"


def cluster(name: str, base: str, quick: bool, keep: Callable[..., Server]) -> None:
    nodes = [OpenSearch(f"{name}-{number}", base, quick) for number in (1, 2, 3)]
    for node in nodes:
        node.group = nodes
    keep(*nodes)


KINDS = {"opensearch": OpenSearch, "opensearch-history": WithHistory, "opensearch-optimized": Optimized,
         "elasticsearch": Elasticsearch}
GROUPS = {"opensearch-cluster": cluster}
