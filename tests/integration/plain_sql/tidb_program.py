# SPDX-License-Identifier: Apache-2.0
"""Uses the nebis program on TiDB with nothing but a MySQL URL. `make test-servers` runs it: tidb_program.py PROGRAM"""
import concurrent.futures
import contextlib
import http.client
import http.server
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools"))
from ports import free_port

PROGRAM = str(pathlib.Path(sys.argv[1]).resolve())
SERVERS = str(pathlib.Path(__file__).resolve().parents[3] / "tools/servers")
effects: list[bytes] = []


class Shop(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        order = self.rfile.read(int(self.headers["Content-Length"]))
        effects.append(order)
        self.send_response(402 if order == b"unpaid" else 201)
        self.send_header("Content-Length", str(len(order)))
        self.end_headers()
        self.wfile.write(order)


def nebis(*arguments: str, status: int = 0) -> str:
    result = subprocess.run([PROGRAM, *arguments, "--config", "nebis.yaml"], stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
    print("$ nebis", *arguments, "\n" + result.stdout, flush=True)
    assert result.returncode == status, result.returncode
    return result.stdout


def post(port: int, order: str, user: str = "first") -> tuple[int, str]:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as link:
        link.request("POST", "/orders", order,
                     {"Idempotency-Key": f"5f0c7a1e-93b4-{order}", "Authorization": f"Bearer {user}"})
        response = link.getresponse()
        return response.status, response.read().decode()


def retried(port: int, order: str) -> tuple[int, str]:
    until = time.monotonic() + 120
    while time.monotonic() < until:
        with contextlib.suppress(ConnectionRefusedError):
            if (response := post(port, order))[0] not in (409, 503):
                return response
        time.sleep(0.1)
    raise TimeoutError(order)


@contextlib.contextmanager
def gateway(shop: int) -> Iterator[int]:
    port = free_port()
    with subprocess.Popen([PROGRAM, "gateway", "--config", "nebis.yaml", "--listen", f"127.0.0.1:{port}",
                           "--upstream", f"http://127.0.0.1:{shop}"]) as process:
        try:
            yield port
        finally:
            process.terminate()


def control(servers: subprocess.Popen[str], verb: str) -> None:
    assert servers.stdout
    print(verb, "tidb", file=servers.stdin, flush=True)
    assert servers.stdout.readline().startswith("ok")


def check_gateways(servers: subprocess.Popen[str]) -> None:
    shop = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Shop)
    threading.Thread(target=shop.serve_forever, daemon=True).start()
    orders = [f"tea{number}" for number in range(10)]
    with (gateway(shop.server_port) as one, gateway(shop.server_port) as two,
          concurrent.futures.ThreadPoolExecutor() as pool):
        for order in orders:
            assert list(pool.map(retried, (one, two), (order, order))) == [(201, order)] * 2
        assert retried(one, "unpaid") == (402, "unpaid")
        assert "other-credential" in post(two, "tea0", "second")[1]
        control(servers, "stop")
        assert post(one, "coffee")[0] == 503
        control(servers, "start")
        assert retried(one, "coffee") == (201, "coffee")
    with gateway(shop.server_port) as restarted:
        assert retried(restarted, "tea0") == (201, "tea0")
    assert [effect.decode() for effect in effects] == [*orders, "unpaid", "coffee"], effects


def main() -> None:
    with (tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder),
          subprocess.Popen([SERVERS, "up", "--strict", "tidb"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                           text=True) as servers):
        assert servers.stdout
        address = servers.stdout.readline().split()[1]
        assert servers.stdout.readline() == "ready\n"
        pathlib.Path("nebis.yaml").write_text('nebis:\n  idempotent:\n    datasources:\n'
                                              f'      primary: {{url: "mysql://nebis:app-secret@{address}/app"}}\n')
        assert "CREATE TABLE" in nebis("migrate", "plan")
        nebis("migrate", "up")
        nebis("migrate", "status")
        assert "30 passed, 0 failed" in nebis("selftest")
        check_gateways(servers)
        nebis("doctor")
        assert nebis("records", "list").upper().count("SUCCESS") == len(effects)
        assert "SUCCESS" in nebis("records", "find", "5f0c7a1e-93b4-coffee").upper()
        nebis("stats")
        assert "DROP TABLE" in nebis("migrate", "down", status=4)


if __name__ == "__main__":
    main()
