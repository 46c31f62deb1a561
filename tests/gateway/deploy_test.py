#!/usr/bin/env python3
"""The recipe in gateway/upstream/README.md blocks no key. RESTARTS sets the number of rolling restarts."""
import os
import re
import socket
import subprocess
import threading
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from support import ENVIRONMENT, HERE, GatewayTest, eventually, free_port, main, order

GUIDE = (HERE.parents[1] / "gateway/upstream/README.md").read_text()
RESTARTS = int(os.environ.get("RESTARTS", "1"))
CLIENTS = 16


class RollingRestart(GatewayTest):
    def from_guide(self, language: str) -> str:
        text = re.findall(f"```{language}\n(.*?)```", GUIDE, re.DOTALL)[0]
        return re.sub(r"\b300([12])\b", lambda found: self.ports[int(found[1]) - 1], text)

    def start_instance(self, command: str, port: str) -> subprocess.Popen[bytes]:
        environment = {"PORT": port, "PYTHONPATH": str(HERE / "programs"), "NODE_PATH": "/usr/share/nodejs",
                       "PYTHONDONTWRITEBYTECODE": "1"}
        return self.spawn(["sh", "-c", "exec " + command], env=ENVIRONMENT | environment)

    def send_orders(self, stop: threading.Event) -> dict[str, int]:
        statuses = {}
        with self.gateway.connect() as connection:
            while not stop.is_set():
                key = uuid.uuid4().hex
                statuses[key] = connection.send(order(key)).response().status
        return statuses

    def check(self, command: str) -> None:
        self.ports = [str(free_port()), str(free_port())]
        instances = {port: self.start_instance(command, port) for port in self.ports}
        (self.folder / "nebis.yaml").write_text(self.from_guide("yaml"))
        self.launch("--config", "nebis.yaml", "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--data", "nebis.db",
                    "--set", "budget-millis=5s")
        eventually(lambda: self.gateway.admin("/upstreams").body.count(b" up ") == 2, "both instances")
        admin = re.findall(r"admin on http://(\S+)", self.gateway.log())[0]
        recipe = self.from_guide("sh").replace("127.0.0.1:9090", admin).replace("/run/shop/", "")
        script = 'systemctl() { echo "${2#shop@}"; read -r _; }\n' + recipe * RESTARTS
        stop = threading.Event()
        with ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(self.send_orders, stop) for _ in range(CLIENTS)]
            try:
                shell = self.spawn(["sh", "-ec", script], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
                for port in map(str.strip, shell.stdout):
                    instances[port].terminate()
                    instances[port].wait()
                    instances[port] = self.start_instance(command, port)
                    print(file=shell.stdin, flush=True)
                self.assertEqual(shell.wait(), 0)
            finally:
                stop.set()
        statuses = {key: status for client in clients for key, status in client.result().items()}
        failed = [key for key, status in statuses.items() if status != 201]
        unknown = sum(self.settled(key).problem == "outcome-unknown" for key in failed)
        ledger = Counter((self.folder / "ledger").read_text().split())
        doubled, lost = sum(count > 1 for count in ledger.values()), len(statuses.keys() - ledger.keys())
        print(f"{self.id()}: restarts={RESTARTS} requests={len(statuses)} failed={len(failed)} "
              f"{doubled=} {lost=} {unknown=}", flush=True)
        self.assertEqual((len(failed), doubled, lost, unknown), (0, 0, 0, 0), self.gateway.log())

    def test_gunicorn(self) -> None:
        self.check("gunicorn --log-level warning --workers 2 --bind 127.0.0.1:$PORT ledger_app:wsgi")

    def test_uvicorn(self) -> None:
        self.check("/usr/bin/python3 -m uvicorn --log-level warning --lifespan off --port $PORT ledger_app:asgi")

    def test_express(self) -> None:
        self.check(f"node '{HERE}/programs/ledger_app.cjs'")


class Names(GatewayTest):
    def test_every_current_address_is_used(self) -> None:
        second = self.serve(listening=False)
        second.listener.close()
        second.listener = socket.create_server(("127.0.0.2", self.service.port))
        second.listen()
        hosts = self.folder / "hosts"
        hosts.write_text("127.0.0.1 shop.test\n127.0.0.2 shop.test\n")
        os.utime(hosts, (1, 1))  # nss_wrapper compares whole seconds
        self.configure(upstream=f"http://shop.test:{self.service.port}")
        self.launch("--config", "nebis.yaml", environment={
            "LD_PRELOAD": "libnss_wrapper.so", "NSS_WRAPPER_HOSTS": str(hosts), "NSS_WRAPPER_DISABLE_DEEPBIND": "1"})

        def shares() -> tuple[int, int]:
            before = self.service.runs, second.runs
            for _ in range(10):
                self.assert_fresh(self.get())
            return self.service.runs - before[0], second.runs - before[1]
        self.assertEqual(shares(), (5, 5))
        (self.folder / "next").write_text("127.0.0.2 shop.test\n")
        (self.folder / "next").rename(hosts)
        eventually(lambda: shares() == (0, 10), "the old address to be dropped")


if __name__ == "__main__":
    main()
