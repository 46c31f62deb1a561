"""Starts `nebis gateway` in front of a scripted service. Each test file takes the path of `nebis` as its argument."""
import contextlib
import json
import os
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Iterable
from pathlib import Path

from wire import PATIENCE, Connection, Service, pairs, request
from wire import free_port as free_port

NEBIS = os.path.abspath(sys.argv[1])
HERE = Path(__file__).resolve().parent
# Clients must not send loopback requests to the user's proxy.
ENVIRONMENT = {name: value for name, value in os.environ.items()
               if not name.startswith("NEBIS__") and not name.lower().endswith("_proxy")}
ORDER = b'{"item":"tea"}'
RANDOM_KEY = "5f0c7a1e-93b4-4c1d"  # with a shorter key, the whole sender is compared


def shuffling_loader(seed: int) -> unittest.TestLoader:
    """Shuffles the classes, and the cases within each class."""
    generator = random.Random(seed)

    class ShuffledSuite(unittest.TestSuite):
        def __init__(self, tests: Iterable[unittest.TestCase | unittest.TestSuite] = ()) -> None:
            listed = list(tests)
            super().__init__(generator.sample(listed, len(listed)))

    loader = unittest.TestLoader()
    loader.suiteClass = ShuffledSuite
    return loader


def main():
    seed = os.environ.get("NEBIS_TEST_ORDER_SEED")
    loader = shuffling_loader(int(seed)) if seed else unittest.defaultTestLoader
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], testLoader=loader)


def eventually(condition, what, seconds=PATIENCE):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {what}")
        time.sleep(0.01)
    return result


def dashed(value):
    """Replaces `_` with `-` in the keys of nested dictionaries, so that settings can be keyword arguments."""
    if not isinstance(value, dict):
        return value
    return {key.replace("_", "-"): dashed(item) for key, item in value.items()}


def with_patience(settings):
    """Gives a store on a busy machine more time. A test about a limit sets it, and then keeps its own value."""
    settings = dashed(settings)
    if all(source.get("driver") == "memory" for source in settings["datasources"].values()):
        return settings
    patient = {"limits": {"start-timeout-millis": "60s"} | settings.get("limits", {})}
    if "lock-expire-millis" not in settings:
        patient["budget-millis"] = settings.get("budget-millis", "9s")  # it must be shorter than the lease
    return settings | patient


def route(paths="/orders", caller="public", **settings):
    return {"paths": paths, "caller": caller, **settings}


def order(key="k1", body=ORDER, headers=(), target="/orders", method="POST"):
    headers = pairs(headers)
    if not any(name == "Content-Type" for name, _ in headers):
        headers.append(("Content-Type", "application/json"))
    return request(method, target, headers + ([] if key is None else [("Idempotency-Key", key)]), body)


def token_header(port, base=""):
    """What a dashboard without a login asks for. Its refusal names the token's file."""
    with Connection(socket.create_connection(("127.0.0.1", port), PATIENCE)) as connection:
        refusal = connection.send(request("GET", base + "/api/v1/session", {"Host": "localhost"})).response()
    if refusal.get("WWW-Authenticate") != "Nebis-Token":
        return {}
    return {"Nebis-Token": Path(refusal.json()["hint"].partition("in the file ")[2]).read_text().strip()}


class Gateway:
    def __init__(self, folder, arguments, environment=None):
        self.output = Path(tempfile.mkdtemp(dir=folder))
        with open(self.output / "out", "wb") as out, open(self.output / "err", "wb") as err:
            self.process = subprocess.Popen([NEBIS, "gateway", *arguments], cwd=folder, stdout=out, stderr=err,
                                            stdin=subprocess.DEVNULL, env=ENVIRONMENT | (environment or {}))
        self.tls = None  # the client's SSLContext

    def wait_until_ready(self):
        def ready():
            assert self.process.poll() is None, f"the gateway ended with {self.process.returncode}:\n{self.log()}"
            return re.search(r"listening on (https?://\S+:(\d+))\s", self.log())
        found = eventually(ready, "the gateway to listen")
        self.url, self.port = found[1], int(found[2])

    def log(self):
        return (self.output / "err").read_text()

    def access_log(self, count):
        def lines():
            complete = (self.output / "out").read_text().split("\n")[:-1]
            return complete if len(complete) >= count else None
        return [json.loads(line) for line in eventually(lines, f"{count} lines in the access log")]

    def connect(self):
        sock = socket.create_connection(("127.0.0.1", self.port), PATIENCE)
        return Connection(self.tls.wrap_socket(sock, server_hostname="localhost") if self.tls else sock)

    def exchange(self, data, method="POST"):
        with self.connect() as connection:
            return connection.send(data).response(method)

    def admin(self, path, host="shop.test"):
        port = int(re.search(r"admin on http://\S+:(\d+)", self.log())[1])
        headers = {"Host": host} | (token_header(port) if path.startswith("/api/") else {})
        with Connection(socket.create_connection(("127.0.0.1", port), PATIENCE)) as connection:
            return connection.send(request("GET", path, headers)).response()

    def metric(self, name):
        found = re.search(f"^{re.escape(name)} (\\S+)$", self.admin("/metrics").body.decode(), re.MULTILINE)
        return float(found[1]) if found else 0

    def memory_kib(self, field):
        return int(re.search(field + r":\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[1])

    def reload(self):
        """Sends SIGHUP and returns whether the new configuration was accepted."""
        def results():
            log = self.log()
            return log.count("configuration reloaded"), log.count("reload failed; keeping the old configuration")
        before = results()
        self.process.send_signal(signal.SIGHUP)
        eventually(lambda: results() != before, "the reload")
        return results()[0] > before[0]

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        """Fails if the gateway has crashed or does not stop."""
        if self.process.returncode is not None:
            return
        self.process.terminate()
        try:
            code = self.process.wait(PATIENCE / 2)
        finally:
            self.kill()
        assert code == 0, f"the gateway ended with {code}:\n{self.log()}"


class GatewayTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="nebis-gateway-")))
        self.service = self.serve()

    def serve(self, *arguments, **options):
        service = Service(*arguments, **options)
        self.addCleanup(service.close)
        return service

    def configure(self, top=None, store="memory", **gateway):
        """Writes nebis.yaml. `gateway` has the keys under `gateway`, and `top` those beside it."""
        source = {"driver": "memory"} if store == "memory" else {"driver": "sqlite", "path": "records.db"}
        gateway = {"listen": "127.0.0.1:0", "admin": "127.0.0.1:0", **gateway}
        if "upstreams" not in gateway:
            gateway.setdefault("upstream", self.service.url)
        settings = {"datasources": {"primary": {**source, "create_schema": True}}, "gateway": gateway, **(top or {})}
        text = json.dumps({"nebis": {"idempotent": with_patience(settings)}}, indent=2)
        (self.folder / "nebis.yaml").write_text(text)

    def launch(self, *arguments, environment=None):
        self.gateway = Gateway(self.folder, arguments, environment)
        self.addCleanup(self.gateway.stop)
        self.gateway.wait_until_ready()
        return self.gateway

    def start(self, **settings):
        self.configure(**settings)
        return self.launch("--config", "nebis.yaml")

    def spawn(self, command, **options):
        process = self.enterContext(subprocess.Popen(command, cwd=self.folder, **{"env": ENVIRONMENT, **options}))
        self.addCleanup(process.terminate)
        return process

    def run_program(self, *command):
        return subprocess.run(command, cwd=self.folder, env=ENVIRONMENT, capture_output=True, text=True,
                              timeout=4 * PATIENCE, check=False)

    def wait_for_port(self, port):
        def accepts():
            with socket.socket() as sock:
                return sock.connect_ex(("127.0.0.1", port)) == 0
        eventually(accepts, f"a listener on port {port}")

    def connect(self):
        return self.enterContext(self.gateway.connect())

    def post(self, *arguments, **options):
        return self.gateway.exchange(order(*arguments, **options))

    def send_directly(self, data):
        """Sends a request to the service, without the gateway."""
        with Connection(socket.create_connection(("127.0.0.1", self.service.port), PATIENCE)) as connection:
            return connection.send(data).response("POST")

    def get(self, target="/", headers=()):
        return self.gateway.exchange(request("GET", target, headers))

    def settled(self, *arguments, **options):
        """Repeats a request until the first one with its key has ended."""
        def attempt():
            response = self.post(*arguments, **options)
            return None if response.problem == "in-progress" else response
        return eventually(attempt, "the first request to end")

    def gate(self):
        """Returns an event for a handler to wait on. It is set at the end of the test at the latest."""
        event = threading.Event()
        self.addCleanup(event.set)
        return event

    def hold(self):
        """Makes the service hold its responses until the returned event is set."""
        gate = self.gate()
        self.service.handler = lambda connection, message: gate.wait() and Service.create(connection, message)
        return gate

    def begin(self, *arguments, **options):
        """Sends a request and returns its connection as soon as the service has it."""
        before = self.service.runs
        connection = self.connect().send(order(*arguments, **options))
        eventually(lambda: self.service.runs > before, "the request to reach the service")
        return connection

    def answer(self, *reply):
        self.service.handler = lambda connection, _: connection.reply(*reply)

    def assert_fresh(self, response, status=201):
        self.assertEqual((response.status, response.get("Idempotency-Replayed")), (status, None), response)
        self.assertIsNone(response.problem)
        return response

    def assert_replay(self, response, first):
        self.assertEqual(response.get("Idempotency-Replayed"), "true", response)
        self.assertEqual((response.status, response.body), (first.status, first.body))

    def assert_problem(self, response, status, word):
        self.assertEqual((response.status, response.problem), (status, word), response)

    def assert_logged(self, text):
        """Waits for the text, because the engine writes its log on another thread."""
        with contextlib.suppress(AssertionError):
            eventually(lambda: text in self.gateway.log(), text)
        self.assertIn(text, self.gateway.log())

    def assert_runs(self, count):
        self.assertEqual(self.service.runs, count, self.service.requests[:5])
