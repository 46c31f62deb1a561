#!/usr/bin/env python3
"""dashboard/download.mjs against a registry on loopback."""
import base64
import hashlib
import http.server
import io
import json
import os
import subprocess
import tarfile
import tempfile
import threading
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "dashboard/download.mjs"


def archive_of(text):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz") as archive:
        member = tarfile.TarInfo("package/index.js")
        member.size = len(text)
        archive.addfile(member, io.BytesIO(text.encode()))
    return data.getvalue()


ARCHIVE = archive_of("locked")
LOCKED = {"version": "1.2.3", "integrity": "sha512-" + base64.b64encode(hashlib.sha512(ARCHIVE).digest()).decode()}


class Registry(http.server.BaseHTTPRequestHandler):
    """Also serves as a proxy, which gets a whole URL as the path."""

    def do_GET(self):
        self.server.requests.append((self.path, self.headers["Authorization"]))
        self.send_response(self.server.status)
        self.send_header("Content-Length", str(len(self.server.body)))
        self.end_headers()
        self.wfile.write(self.server.body)

    def log_message(self, *_):
        pass


class Download(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder = self.home / "build"
        self.folder.mkdir()
        (self.folder / "package.json").write_text("{}")
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Registry))
        self.server.requests, self.server.status, self.server.body = [], 200, ARCHIVE
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.addCleanup(self.server.shutdown)
        self.address = f"127.0.0.1:{self.server.server_port}"

    def download(self, npmrc, packages=None, exits=0, **variables):
        (self.home / ".npmrc").write_text(npmrc)
        locked = {f"node_modules/{name}": LOCKED | more for name, more in (packages or {"chart": {}}).items()}
        (self.folder / "package-lock.json").write_text(json.dumps({"packages": {"": {}, **locked}}))
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home), "NODE_PATH": "/usr/share/nodejs"}
        run = subprocess.run(["node", SCRIPT], cwd=self.folder, env=environment | variables, capture_output=True,
                             text=True, check=False)
        self.assertEqual(run.returncode, exits, run.stderr)
        return run.stderr

    def test_it_takes_only_what_the_build_needs_on_this_machine(self):
        self.download(f"registry=http://{self.address}/npm", {
            "chart": {}, "@bundler/linux": {"os": ["linux"]}, "linter": {"dev": True},
            "@bundler/windows": {"os": ["win32"]}, "@bundler/mips": {"os": ["linux"], "cpu": ["mips64el"]}})
        self.assertEqual(self.server.requests, [("/npm/chart/-/chart-1.2.3.tgz", None),
                                                ("/npm/@bundler/linux/-/linux-1.2.3.tgz", None)])
        self.assertEqual((self.folder / "node_modules/@bundler/linux/index.js").read_text(), "locked")

    def test_a_package_with_another_hash_is_not_unpacked(self):
        self.server.body = archive_of("changed")
        self.assertIn("chart 1.2.3 does not match its hash", self.download(f"registry=http://{self.address}", exits=1))
        self.assertFalse((self.folder / "node_modules").exists())

    def test_the_environment_overrides_the_file(self):
        for name in ("npm_config_registry", "NPM_CONFIG_REGISTRY"):
            self.download(f"registry=http://{self.address}/file", **{name: f"http://{self.address}/{name}"})
            self.assertEqual(self.server.requests.pop()[0], f"/{name}/chart/-/chart-1.2.3.tgz")

    def test_a_login_goes_only_to_its_own_registry(self):
        self.download(f"registry=http://{self.address}/public/\n@own:registry=http://{self.address}/own/\n"
                      f"//{self.address}/own/:_authToken=${{TOKEN}}", {"chart": {}, "@own/chart": {}}, TOKEN="t0ken")
        self.assertEqual([login for _, login in self.server.requests], [None, "Bearer t0ken"])

    def test_it_uses_the_proxy_of_npm_or_of_the_environment(self):
        proxy, registry = f"http://{self.address}", f"registry=http://{self.address}/npm"
        self.download(f"{registry}\nproxy={proxy}")
        self.download(registry, http_proxy=proxy)
        self.download(f"{registry}\nproxy={proxy}\nnoproxy=127.0.0.1")
        self.assertEqual([path.startswith("http://") for path, _ in self.server.requests], [True, True, False])

    def test_a_refusal_names_the_package_and_the_remedy_but_no_secret(self):
        self.server.status = 403
        errors = self.download(f"registry=http://user:pa55word@{self.address}", exits=1)
        self.assertRegex(errors, r"(?s)Cannot download chart 1.2.3: .*403.*\.npmrc")
        self.assertNotIn("pa55word", errors)


if __name__ == "__main__":
    unittest.main()
