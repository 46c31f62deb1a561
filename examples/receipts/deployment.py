# SPDX-License-Identifier: Apache-2.0
"""Two gateways in front of two instances of each shop."""
import json
import subprocess
from pathlib import Path

from client import Request
from shops import FRAMEWORKS, Shops
from stage import HOST, Instance, expect, reserve_port, wait_for

WEBHOOK_SECRET = "whsec_of_this_demo_0123456789abcdef"


class Deployment:
    def __init__(self, shops: Shops, nebis: Path, workers: int) -> None:
        self.shops, self.nebis = shops, str(nebis)
        self.instances = {name: [shops.start(name, workers), shops.start(name, workers)] for name in FRAMEWORKS}
        self.configure(timeout_millis=60000)
        self.admin_ports = [reserve_port(shops.stack), reserve_port(shops.stack)]
        self.gateways = [self.start_gateway(port) for port in self.admin_ports]
        # The doctor's question makes each shop create its table.
        doctor = subprocess.run([self.nebis, "doctor", "--config", "nebis.yaml"], cwd=shops.folder, capture_output=True,
                                text=True, check=False)
        expect(doctor.returncode == 0, f"`nebis doctor` failed: {doctor.stdout}{doctor.stderr}")

    def configure(self, timeout_millis: int) -> None:
        upstreams, routes = {}, {}
        for name, instances in self.instances.items():
            upstreams[name] = {"urls": [f"http://{HOST}:{instance.port}" for instance in instances],
                               "health-path": "/health", "timeout-millis": timeout_millis,
                               "late-response-millis": timeout_millis}
            common = {"upstream": name, "receipts": {"secret": self.shops.secret}}
            routes[f"{name}-orders"] = {**common, "paths": [f"/{name}/orders"], "caller": "users"}
            routes[f"{name}-events"] = {**common, "paths": [f"/{name}/events"],
                                        "webhook": {"provider": "stripe", "secret": WEBHOOK_SECRET}}
        settings = {"service": "shop", "lock-expire-millis": 3000,
                    "datasources": {"primary": {"url": self.shops.url("postgres"), "create-schema": True}},
                    "gateway": {"upstreams": upstreams, "routes": routes,
                                "callers": {"users": {"type": "credential-bound", "header": "Authorization"}}}}
        (self.shops.folder / "nebis.yaml").write_text(json.dumps({"nebis": {"idempotent": settings}}, indent=2))

    def start_gateway(self, admin_port: int) -> Instance:
        port = reserve_port(self.shops.stack)
        command = [self.nebis, "gateway", "--config", "nebis.yaml", "--listen", f"{HOST}:{port}",
                   "--admin", f"{HOST}:{admin_port}"]
        gateway = self.shops.stack.enter_context(Instance(f"gateway-{port}", command, port, self.shops.folder))
        gateway.await_ready()
        return gateway

    def await_health(self) -> None:
        def is_healthy(port: int) -> bool:
            upstreams = str(Request("/upstreams").send(port).body)
            return Request("/healthz").send(port).status == 200 and upstreams.count(" up ") == 4

        wait_for("the gateways to reach the shops and the store", lambda: all(map(is_healthy, self.admin_ports)))

    def records_for_an_operator(self) -> int:
        """Counts unsettled records, and stored server errors, which every retry would get."""
        command = [self.nebis, "records", "list", "--config", "nebis.yaml", "-o", "csv"]
        count = 0
        for flags in ["--unsettled"], ["--response-status", "5xx"]:
            result = subprocess.run(command + flags, cwd=self.shops.folder, capture_output=True, text=True, check=False)
            expect(result.returncode == 0, f"`nebis records list` failed: {result.stderr}")
            count += len(result.stdout.splitlines()[1:])
        return count
