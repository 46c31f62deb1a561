#!/usr/bin/python3
"""The operator's subcommands accept every shipped and documented configuration of the gateway."""
import json
import re
import subprocess
import textwrap

import yaml
from admin_support import NEBIS, ROOT, AdminTest, main

SUBCOMMANDS = ["migrate up", "migrate status", "doctor", "drain", "stats", "records list", "records audit",
               "records reindex", "records settle --all --happened --dry-run", "parked list", "migrate plan",
               "records ask --all --dry-run", "records purge --since 1h --dry-run", "config check", "config show",
               "erase --caller ada --dry-run", "copy --to other.yaml", "backup backup.db", "selftest"]
# These find nothing, or something to warn of.
INCONCLUSIVE = ["lint", "records find order-1"]
SECRET = "x" * 32
ASKING = {"gateway": {"upstream": "http://127.0.0.1:9",
                      "routes": {"pay": {"paths": "/pay", "caller": "public", "on-unknown": "ask",
                                         "resolver-url": "http://127.0.0.1:9/outcome"}}}}


def texts():
    notes = [ROOT / "drivers/README.md", *sorted((ROOT / "gateway").rglob("*.md"))]
    for page in [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md")), *notes]:
        for block in re.findall(r"```yaml\n(.*?)```", page.read_text(), re.DOTALL):
            yield page, textwrap.dedent(block)
    for folder in ("deploy", "examples"):
        for file in sorted((ROOT / folder).rglob("*.y*ml")):
            yield file, file.read_text()


def gateway_settings(node):
    """Finds them in a whole file, in a fragment, and in a Kubernetes ConfigMap."""
    if isinstance(node, str) and "gateway:" in node:
        node = yaml.safe_load(node)
    if not isinstance(node, dict):
        return
    if isinstance(gateway := node.get("gateway"), dict) and gateway.keys() & {"routes", "upstream", "upstreams"}:
        yield node
    elif isinstance(node.get("routes"), dict):
        yield {"gateway": node}
    else:
        for value in node.values():
            yield from gateway_settings(value)


class Configurations(AdminTest):
    def test_subcommands_accept_what_the_gateway_runs(self):
        shown = [(json.dumps(settings), file) for file, text in texts() if "routes:" in text or "gateway:" in text
                 for document in yaml.safe_load_all(text) for settings in gateway_settings(document)]
        self.assertLessEqual({"sidecar.yaml", "nebis.yaml", "guide.md", "webhooks.md"},
                             {file.name for _, file in shown})
        found = dict(shown)  # a translated page repeats its configurations
        found |= {json.dumps(ASKING): "a route's resolver", json.dumps(ASKING | {"on-unknown": "ask"}): "all routes"}
        (self.folder / "secret").write_text(SECRET)
        self.htpasswd("ada", SECRET, "-B")
        subprocess.run(["cc", "-shared", "-fPIC", f"-I{ROOT}/bindings/c/include", "-o", "biz_seq_no.so",
                        ROOT / "examples/plugin/biz_seq_no.c"], cwd=self.folder, check=True)
        for number, (text, file) in enumerate(found.items()):
            # No server is needed to accept a file, so the store is a local one.
            text = re.sub(r"/run/secrets/[\w/-]*users", "users", re.sub(r"\$\{\w+\}", SECRET, text))
            text = re.sub(r"/run/secrets/[\w/-]+", "secret", text)
            settings = json.loads(re.sub(r'[^"]*biz_seq_no.so', "biz_seq_no.so", text))
            settings.pop("lock", None)
            settings["datasources"] = {"primary": {"driver": "sqlite", "path": f"{number}.db"}}
            (self.folder / "nebis.yaml").write_text(json.dumps({"nebis": {"idempotent": settings}}))
            settings["datasources"]["primary"] |= {"path": f"other-{number}.db", "create-schema": True}
            (self.folder / "other.yaml").write_text(json.dumps({"nebis": {"idempotent": settings}}))
            (self.folder / "backup.db").unlink(missing_ok=True)
            for subcommand in SUBCOMMANDS + INCONCLUSIVE:
                with self.subTest(file=str(file), subcommand=subcommand):
                    result = self.run_program(NEBIS, *subcommand.split(), "--config", "nebis.yaml")
                    self.assertIn(result.returncode, (0, 1) if subcommand in INCONCLUSIVE else (0,), result.stderr)


if __name__ == "__main__":
    main()
