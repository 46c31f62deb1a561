#!/usr/bin/python3
"""Upgrades and rolls back the chart with Helm 3 and Helm 4, on a Kubernetes API server without nodes.

Usage: tools/servers run --strict etcd -- helm_rollback_test.py [-k NAME]
"""
import contextlib
import http.client
import json
import os
import secrets
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any, NamedTuple

import yaml

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))
from server_kinds import conda
from server_kinds.base import HOST, free_port

ROOT = Path(__file__).resolve().parents[2]
CHART = "deploy/helm/nebis"
PREVIOUS_RELEASE = "39c54453"
PATIENCE = 300


def program(variable: str, package: str, version: str, name: str) -> str | Path:
    return os.environ.get(variable) or conda.install(package, version, f"set {variable}") / "bin" / name


class ApiServer:
    def __init__(self, stack: contextlib.ExitStack, folder: Path) -> None:
        executable = program("NEBIS_KUBE_APISERVER", "kubernetes-server", "1.34", "kube-apiserver")
        self.port, self.token = free_port(), secrets.token_hex()
        self.certificate, self.kubeconfig = folder / "certificate.pem", folder / "kubeconfig"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test",
                        "-addext", f"subjectAltName=IP:{HOST}", "-keyout", "key.pem", "-out", self.certificate],
                       cwd=folder, capture_output=True, check=True)
        (folder / "tokens.csv").write_text(f"{self.token},test,1\n")
        self.write_kubeconfig()
        log = folder / "log"
        process = stack.enter_context(subprocess.Popen(
            [executable, f"--etcd-servers=http://{os.environ['NEBIS_TEST_ETCD']}", f"--etcd-prefix=/{folder.name}",
             f"--bind-address={HOST}", f"--advertise-address={HOST}", f"--secure-port={self.port}",
             f"--tls-cert-file={self.certificate}", "--tls-private-key-file=key.pem", "--token-auth-file=tokens.csv",
             "--anonymous-auth=false", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=192.0.2.0/24",
             "--service-account-issuer=test", "--service-account-key-file=key.pem",
             "--service-account-signing-key-file=key.pem"], cwd=folder, stderr=stack.enter_context(log.open("w"))))
        stack.callback(process.kill)
        deadline = time.monotonic() + PATIENCE
        while not self.is_ready():
            assert process.poll() is None and time.monotonic() < deadline, log.read_text()[-4000:]
            time.sleep(0.2)

    def write_kubeconfig(self) -> None:
        cluster = {"server": f"https://{HOST}:{self.port}", "certificate-authority": str(self.certificate)}
        self.kubeconfig.write_text(json.dumps({
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test"}))

    def send(self, method: str, path: str) -> bytes:
        context = ssl.create_default_context(cafile=self.certificate)
        connection = http.client.HTTPSConnection(HOST, self.port, timeout=PATIENCE, context=context)
        with contextlib.closing(connection):
            connection.request(method, path, headers={"Authorization": f"Bearer {self.token}"})
            return connection.getresponse().read()

    def is_ready(self) -> bool:
        with contextlib.suppress(OSError):
            return self.send("GET", "/readyz") == b"ok"
        return False

    def get(self, path: str) -> dict[str, Any]:
        found = json.loads(self.send("GET", path))
        assert found["kind"] != "Status", found
        return found


class Pod(NamedTuple):
    image: str
    config_map: str
    settings: str


class Helm3(unittest.TestCase):
    version, variable, roll_back_on_failure = "3", "NEBIS_HELM_3", "--atomic"
    folder: Path
    server: ApiServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="nebis-helm-")))
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", PREVIOUS_RELEASE, CHART])
        subprocess.run(["tar", "-x", "-C", cls.folder], input=archive, check=True)
        cls.server = ApiServer(cls.enterClassContext(contextlib.ExitStack()), cls.folder)

    def setUp(self) -> None:
        self.namespace = f"test-{secrets.token_hex(4)}"
        self.config_maps = f"/api/v1/namespaces/{self.namespace}/configmaps"
        self.chart, self.previous_chart = ROOT / CHART, self.folder / CHART
        self.revisions: list[Pod] = []

    def helm(self, *arguments: str | Path, code: int = 0) -> str:
        # Helm gets none of the user's environment, which could name a real cluster.
        result = subprocess.run([program(self.variable, "kubernetes-helm", self.version, "helm"), *arguments,
                                 f"--kubeconfig={self.server.kubeconfig}", f"--namespace={self.namespace}"],
                                env={"HOME": str(self.folder)}, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, code, result.stderr)
        return result.stderr

    def upgrade(self, chart: Path, name: str, *options: str, code: int = 0) -> str:
        return self.helm("upgrade", "--install", "--create-namespace", "shop", chart, "--set=image=nebis",
                         "--set=store.url=postgres://nebis@postgres/nebis",
                         f"--set=app.image=shop:{name},app.healthPath=/{name}", *options, code=code)

    def settings(self, config_map: str) -> str:
        return self.server.get(f"{self.config_maps}/{config_map}")["data"]["nebis.yaml"]

    def record_revision(self) -> Pod:
        """Returns what a new pod would get, and checks that the pods of all earlier revisions have their settings."""
        deployment = self.server.get(f"/apis/apps/v1/namespaces/{self.namespace}/deployments/shop")
        pod = deployment["spec"]["template"]["spec"]
        config_map = pod["volumes"][0]["configMap"]["name"]
        for earlier in self.revisions:
            self.assertEqual(self.settings(earlier.config_map), earlier.settings)
        self.revisions.append(Pod(pod["initContainers"][-1]["image"], config_map, self.settings(config_map)))
        return self.revisions[-1]

    def deploy(self, chart: Path, name: str, *options: str) -> Pod:
        self.upgrade(chart, name, *options)
        pod = self.record_revision()
        upstream = yaml.safe_load(pod.settings)["nebis"]["idempotent"]["gateway"]["upstreams"]["default"]
        self.assertEqual((pod.image, upstream["health-path"]), (f"shop:{name}", f"/{name}"))
        return pod

    def roll_back(self, revision: int) -> None:
        self.helm("rollback", "shop", str(revision))
        self.assertEqual(self.record_revision(), self.revisions[revision - 1])

    def test_rolls_back_to_any_revision(self) -> None:
        for name in "a", "b", "c", "c", "a":
            self.deploy(self.chart, name)
        for revision in 4, 1, 2, 3:
            self.roll_back(revision)

    def test_a_rollback_restores_settings_that_were_deleted(self) -> None:
        first = self.deploy(self.chart, "a")
        self.deploy(self.chart, "b")
        self.assertIn(b'"Success"', self.server.send("DELETE", f"{self.config_maps}/{first.config_map}"))
        self.roll_back(1)

    def test_installs_again_after_an_uninstall(self) -> None:
        for chart in self.previous_chart, self.chart, self.chart:
            self.deploy(chart, "a")
            self.deploy(self.chart, "b")
            self.helm("uninstall", "shop")

    def test_rolls_back_to_each_revision_of_the_previous_chart(self) -> None:
        self.deploy(self.previous_chart, "a")
        self.deploy(self.previous_chart, "b")
        self.deploy(self.chart, "c")
        self.roll_back(2)
        self.deploy(self.chart, "c")
        self.deploy(self.chart, "d")
        self.roll_back(1)

    def test_upgrades_from_the_previous_chart_with_the_same_settings(self) -> None:
        old = self.deploy(self.previous_chart, "a")
        new = self.deploy(self.chart, "a")
        self.assertEqual(new.settings, old.settings)
        self.roll_back(1)
        self.roll_back(2)

    def test_a_stuck_upgrade_is_rolled_back(self) -> None:
        for chart in self.previous_chart, self.chart:
            before = self.deploy(chart, "a")
            # Without nodes, no roll-out ever finishes.
            error = self.upgrade(self.chart, "b", self.roll_back_on_failure, "--timeout=15s", code=1)
            self.assertIn("deadline", error)
            self.assertEqual(self.record_revision(), before, error)


class Helm4(Helm3):
    version, variable, roll_back_on_failure = "4", "NEBIS_HELM", "--rollback-on-failure"


if __name__ == "__main__":
    unittest.main()
