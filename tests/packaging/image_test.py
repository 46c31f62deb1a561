#!/usr/bin/python3
"""Builds the Dockerfile's last stage with buildah, and runs the Compose and Kubernetes files in the image.

usage: image_test.py FOLDER_WITH_THE_TARBALL

It runs in its own network namespace, so the files keep their ports and host names.
"""
import base64
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from contextlib import closing
from pathlib import Path

import clean_root_test
import yaml
from clean_root_test import BASE, DEPLOY, SOURCE, package, run

sys.path += [str(SOURCE / "tests/admin"), str(SOURCE / "tests/gateway")]

from postgres_login import create_login, set_password, sql
from support import eventually
from wire import PATIENCE, Service

ADMIN = {"Authorization": "Basic " + base64.b64encode(b"admin:page-secret").decode()}


def send(port, path, body=None, headers=None):
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)) as connection:
        connection.request("POST" if body else "GET", path, body, headers or {})
        response = connection.getresponse()
        response.body = response.read()
        return response


def order(key, user="first"):
    return send(8080, "/orders", "item=tea", {"Idempotency-Key": key, "Authorization": f"Bearer {user}"})


def innermost_process(pid):
    children = [int(one) for file in Path(f"/proc/{pid}/task").glob("*/children") for one in file.read_text().split()]
    return innermost_process(children[0]) if children else pid


def project(folder, files):
    """Writes files as Kubernetes mounts a Secret or ConfigMap: owned by root, behind a link that is swapped."""
    folder.mkdir(exist_ok=True)
    version = Path(tempfile.mkdtemp(prefix="..", dir=folder))
    version.chmod(0o755)
    for name, text in files.items():
        (version / name).write_text(text)
        if not (folder / name).is_symlink():
            (folder / name).symlink_to(f"..data/{name}")
    (folder / "..next").symlink_to(version.name)
    (folder / "..next").rename(folder / "..data")


class Image(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="nebis-image-")))
        cls.scratch.chmod(0o755)
        cls.buildah = ["buildah", "--storage-driver=vfs", f"--root={cls.scratch}/data", f"--runroot={cls.scratch}/run"]
        cls.build_image()
        cls.image = json.loads(run(*cls.buildah, "inspect", "--type=image", "nebis"))["OCIv1"]["config"]
        run(*cls.buildah, "from", "--pull-never", "--name=gateway", "--add-host=postgres:127.0.0.1",
            "--add-host=redis:127.0.0.1", "nebis")
        (cls.scratch / "empty").mkdir()
        create_login()
        for name, port in ("POSTGRES", 5432), ("REDIS", 6379):
            relay = cls.enterClassContext(subprocess.Popen(
                ["socat", f"TCP-LISTEN:{port},bind=127.0.0.1,fork,nodelay",
                 f"TCP:{os.environ['NEBIS_TEST_' + name]},nodelay"], stderr=subprocess.DEVNULL))
            cls.addClassCleanup(relay.terminate)

    @classmethod
    def build_image(cls):
        dockerfile = DEPLOY / "docker/Dockerfile"
        base = re.findall(r"^FROM (\S+)", dockerfile.read_text(), re.MULTILINE)[-1]
        run(*cls.buildah, "from", "--name=base", "scratch")
        run("cp", "-a", f"{BASE}/.", run(*cls.buildah, "mount", "base").strip())
        run(*cls.buildah, "commit", "--rm", "base", f"docker.io/library/{base}")
        first_stage = cls.scratch / "first-stage"
        for file, folder in ((package("nebis-*.tar.gz"), "src/build/packages"),
                             ("/etc/ssl/certs/ca-certificates.crt", "etc/ssl/certs")):
            (first_stage / folder).mkdir(parents=True)
            shutil.copy(file, first_stage / folder)
        print(run(*cls.buildah, "build", "--isolation=chroot", "--pull-never", f"--build-context=build={first_stage}",
                  "--tag=nebis", f"--file={dockerfile}", first_stage), flush=True)

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(dir=self.scratch))
        self.mounts = {}

    def forbid_writes(self):
        """buildah has no read-only root, so this covers the folders to which the image's user can write."""
        self.mounts |= dict.fromkeys(["/tmp", "/var/tmp", "/var/lib/nebis"], self.scratch / "empty")

    def inside(self, *command):
        return [*self.buildah, "run", "--isolation=chroot", "--cap-drop=all",
                *(f"--volume={source}:{target}:ro" for target, source in self.mounts.items()), "gateway", "--",
                *command]

    def start(self, arguments):
        self.log = self.folder / "log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(self.inside(*self.image["Entrypoint"], *arguments), stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL)
        self.addCleanup(self.stop)
        eventually(lambda: "listening on" in self.log.read_text() or self.process.poll() is not None, "the gateway")
        self.assertIsNone(self.process.poll(), self.log.read_text())
        self.assertIn("Uid:\t10001\t10001", Path(f"/proc/{innermost_process(self.process.pid)}/status").read_text())

    def stop(self):
        if self.process.poll() is None:
            os.kill(innermost_process(self.process.pid), signal.SIGTERM)
        self.assertEqual(self.process.wait(PATIENCE), 0, self.log.read_text())

    def create_secrets(self, text):
        """Runs the commands in a file's first comment, except those for Docker and Kubernetes."""
        script = "\n".join(re.findall(r"^#   (?!docker|kubectl)(.*)", text, re.MULTILINE))
        run("sh", "-ec", script.replace("passwd -6", "passwd -6 page-secret"), cwd=self.folder)

    def documented_listing(self, text):
        return run(*self.inside(*re.search(r"nebis records list .*", text)[0].split()))

    def assert_protects_across_a_restart(self, arguments, key):
        first = order(key)
        self.assertEqual((first.status, order(key, "second").status), (201, 409), self.log.read_text())
        self.stop()
        self.start(arguments)
        again = order(key)
        self.assertEqual((again.body, again.headers["Idempotency-Replayed"]), (first.body, "true"))

    def assert_needs_a_login(self):
        self.assertEqual([send(9090, path).status for path in ("/metrics", "/", "/api/v1/records")], [200, 401, 401])
        self.assertIn(b"<title>", send(9090, "/", headers=ADMIN).body)

    def test_default_command(self):
        self.start(self.image["Cmd"])
        self.assert_protects_across_a_restart(self.image["Cmd"], "default")

    def test_compose(self):
        text = (DEPLOY / "docker/compose.yaml").read_text()
        compose = yaml.safe_load(text)
        gateway = compose["services"]["gateway"]
        self.assertEqual({port.split(":")[0] for port in gateway["ports"]}, {"127.0.0.1"})
        self.create_secrets(text)
        self.forbid_writes()
        for name in gateway["secrets"]:
            self.mounts[f"/run/secrets/{name}"] = self.folder / compose["secrets"][name]["file"]
        for volume in gateway["volumes"]:
            source, target, _ = volume.split(":")
            self.mounts[target] = DEPLOY / "docker" / source
        password_file = compose["services"]["postgres"]["environment"]["POSTGRES_PASSWORD_FILE"]
        set_password(self.mounts[password_file].read_text().strip())
        run("redis-cli", "config", "set", "requirepass", self.mounts["/run/secrets/redis-password"].read_text().strip())

        health_check = self.inside(*gateway["healthcheck"]["test"][1:])
        self.assertEqual(subprocess.call(health_check, stderr=subprocess.DEVNULL), 1)
        self.assertEqual(run(*self.inside("nebis", *gateway["command"], "--test")), "configuration ok\n")
        self.start(gateway["command"])
        run(*health_check)
        self.assert_needs_a_login()
        self.assert_protects_across_a_restart(gateway["command"], "compose")
        self.assertIn("40 passed, 0 failed", run(*self.inside("nebis", "selftest", "--config=/etc/nebis/nebis.yaml")))
        self.assertIn("no records match", self.documented_listing(text))
        self.assertNotRegex(self.log.read_text(), '"level":"(warn|error)"')

    def test_kubernetes(self):
        text = (DEPLOY / "kubernetes/sidecar.yaml").read_text()
        config_map, deployment, _ = yaml.safe_load_all(text)
        pod = deployment["spec"]["template"]["spec"]
        [gateway] = pod["containers"]
        self.create_secrets(text)
        self.forbid_writes()
        secret = {"db-password": "first-secret", "dashboard-users": (self.folder / "dashboard-users").read_text()}
        secret_folder = self.folder / ("secret-" + re.search(r"create secret generic (\S+)", text)[1])
        project(secret_folder, secret)
        project(self.folder / config_map["metadata"]["name"], config_map["data"])
        volumes = {one["name"]: "secret-" + one["secret"]["secretName"] if "secret" in one else one["configMap"]["name"]
                   for one in pod["volumes"]}
        self.mounts |= {one["mountPath"]: self.folder / volumes[one["name"]] for one in gateway["volumeMounts"]}
        ports = {port["name"]: port["containerPort"] for port in gateway["ports"]}

        def probes():
            targets = [gateway[kind + "Probe"]["httpGet"] for kind in ("startup", "liveness", "readiness")]
            return [send(ports[target["port"]], target["path"]).status for target in targets]

        migrate = self.inside(*self.image["Entrypoint"], *pod["initContainers"][0]["args"])
        sql("DROP OWNED BY nebis", database="nebis")
        set_password("another-secret")
        self.assertEqual(subprocess.call(migrate, stderr=subprocess.DEVNULL), 5)
        set_password("first-secret")
        run(*migrate)
        self.start(gateway["args"])
        self.assertEqual(probes(), [200, 200, 503])
        service = Service(port=3000)
        self.addCleanup(service.close)
        eventually(lambda: probes() == [200, 200, 200], "readiness")
        self.assert_needs_a_login()
        self.assert_protects_across_a_restart(gateway["args"], "kubernetes")

        set_password("second-secret")
        self.assertEqual({order("rotated").status for _ in range(20)}, {503})
        project(secret_folder, secret | {"db-password": "second-secret"})
        eventually(lambda: order("rotated").status == 201, "the new password")

        service.handler = lambda connection, _: connection.reply(504)
        self.assertEqual(order("lost").status, 504)
        [record] = json.loads(send(9090, "/api/v1/records?status=unknown", headers=ADMIN).body)["records"]
        self.assertIn(record["id"], self.documented_listing(text))
        decision = {"version": record["version"], "reason": "checked", "outcome": "happened", "body": "paid"}
        settled = send(9090, f"/api/v1/records/{record['id']}/settle", json.dumps(decision),
                       ADMIN | {"Content-Type": "application/json"})
        self.assertEqual(settled.status, 200, settled.body)
        self.assertEqual((order("lost").body, service.runs), (b"paid", 3))


if __name__ == "__main__":
    os.umask(0o022)
    if "NEBIS_TEST_ISOLATED" not in os.environ:
        clean_root_test.setUpModule()
        os.environ["NEBIS_TEST_ISOLATED"] = "1"
        os.execvp("unshare", ["unshare", "--net", "--mount", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh",
                              # Lenient servers: the tests set the passwords of the shipped files.
                              SOURCE / "tools/servers", "run", "postgres", "redis", "--", sys.executable, *sys.argv])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
