# SPDX-License-Identifier: Apache-2.0
"""A real dtm, and the test service with a proxy between the two. The arguments are that service and `nebis`."""
import collections
import contextlib
import http.client
import json
import os
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tools"), str(ROOT / "tests/gateway")]
from server_kinds.base import free_port  # noqa: E402
from wire import Service  # noqa: E402

PROGRAM, NEBIS = map(os.path.abspath, sys.argv[1:3])
PATIENCE = 180
Reply = collections.namedtuple("Reply", "status body replayed")


def main():
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])


def eventually(condition, what):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.2)
    return result


def send(port, target, body=None, headers=None, method=None):
    """Returns the status 0 if the connection fails."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)) as link:
        try:
            link.request(method or ("GET" if body is None else "POST"), target,
                         json.dumps(body) if isinstance(body, dict) else body,
                         {"Content-Type": "application/json", **(headers or {})})
            response = link.getresponse()
            return Reply(response.status, response.read(), response.getheader("Idempotency-Replayed") == "true")
        except (OSError, http.client.HTTPException):
            return Reply(0, b"", False)


class Dtm:
    def __init__(self):
        self.lock = threading.Lock()
        self.process = subprocess.Popen([ROOT / "tools/servers", "up", "--strict", "dtm"], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        self.port = int(self.process.stdout.readline().split()[1].split(":")[1])
        assert self.process.stdout.readline() == "ready\n"

    def command(self, *verbs):
        with self.lock:
            for verb in verbs:
                print(verb, "dtm", file=self.process.stdin, flush=True)
                answer = self.process.stdout.readline()
                assert answer.startswith("ok"), answer

    def status(self, gid):
        reply = send(self.port, f"/api/dtmsvr/query?gid={gid}")
        return (json.loads(reply.body)["transaction"] or {}).get("status") if reply.status == 200 else "unavailable"

    def close(self):
        self.process.communicate()


class Shop:
    """The service in its own folder. `intercept(call, forward)` returns dtm's reply, or None to hang up."""

    def __init__(self, dtm, lease=10_000, fatal_point=0, tls=None, **coordinator):
        self.dtm, self.port, self.gids, self.calls = dtm, free_port(), [], []
        self.intercept = lambda call, forward: forward()
        self.proxy = Service(self.relay, tls=tls)
        self.temporary = tempfile.TemporaryDirectory(prefix="nebis-dtm-")
        self.folder = Path(self.temporary.name)
        self.sql("CREATE TABLE ledger (gid, branch, phase)")
        (self.folder / "nebis.yaml").write_text(json.dumps({"nebis": {"idempotent": {
            "datasources": {"primary": {"driver": "sqlite", "path": "shop.db", "create-schema": True,
                                        "synchronous": "normal"}},
            "lock-expire-millis": lease, "processing-timeout-millis": 0,
            "coordinators": {"main": {"driver": "dtm", "url": self.proxy.url, "timeout-millis": 30_000, **coordinator}},
            "operations": {"order": {"mode": "hooked", "transaction-hooks": "main"}}}}}))
        self.start(fatal_point)

    def start(self, fatal_point=0):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen([PROGRAM, f"127.0.0.1:{self.port}", str(fatal_point)], cwd=self.folder,
                                            stdout=subprocess.PIPE, stderr=log)
        with self.process.stdout:
            assert self.process.stdout.readline() == b"ready\n", self.log()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()
        self.proxy.close()
        self.temporary.cleanup()

    def log(self):
        return (self.folder / "log").read_text()

    def relay(self, connection, message):
        method, target, _ = message.line.split()
        call = target.split("?")[0].rsplit("/", 1)[1]
        self.calls.append(call)
        if call == "prepare":
            self.gids.append(json.loads(message.body)["gid"])
        reply = self.intercept(call, lambda: send(self.dtm.port, target, message.body, method=method))
        if reply and reply.status:
            connection.reply(reply.status, reply.body)
        else:
            connection.close()

    def sql(self, statement):
        with contextlib.closing(sqlite3.connect(self.folder / "shop.db", timeout=PATIENCE)) as db:
            return db.execute(statement).fetchall()

    def effects(self):
        """Returns the phases that took effect, as {gid: ["stock try", …]}."""
        found = collections.defaultdict(list)
        for gid, branch, phase in self.sql("SELECT * FROM ledger ORDER BY rowid"):
            found[gid].append(f"{branch} {phase}")
        return found

    def record_status(self):
        rows = self.sql("SELECT status FROM idempotent_record WHERE biz_type = 'order'")
        return ["PROCESSING", "SUCCESS", "FAIL", "REJECTED", "UNKNOWN"][rows[0][0]] if rows else None

    def step(self, name, **payload):
        return {"name": name, "url": f"http://127.0.0.1:{self.port}/{name}", "payload": json.dumps(payload)}

    def order(self, body):
        return send(self.port, "/orders", body, {"Idempotency-Key": "order-1"})

    def final(self, body):
        """Repeats an order, as its client would, and restarts the service if it has died."""
        def attempt():
            if self.process.poll() is not None:
                self.start()
            reply = self.order(body)
            return reply if reply.status in (201, 422) or b"done-not-stored" in reply.body else None
        return eventually(attempt, "a final answer")
