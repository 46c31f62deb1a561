# SPDX-License-Identifier: Apache-2.0
"""The dtm transaction coordinator. Go builds it once from the module in dtm_launcher/, whose checksums are pinned."""
import fcntl
import hashlib
import http.client
import os
import pathlib
import shutil
import subprocess
import tempfile

from .base import HOST, Failure, Server, need_go

MODULE = pathlib.Path(__file__).resolve().parent / "dtm_launcher"
ANY_ADDRESS = 'fmt.Sprintf(":%d"'


def go(work: pathlib.Path, *arguments: str) -> None:
    result = subprocess.run([need_go(), *arguments], cwd=work, stdin=subprocess.DEVNULL, text=True,
                            env={**os.environ, "CGO_ENABLED": "0", "GOWORK": "off"}, capture_output=True, check=False)
    if result.returncode != 0:
        raise Failure(f"Go could not build dtm; check GOPROXY:\n{result.stderr[-1500:]}", 3)


def build(work: pathlib.Path) -> pathlib.Path:
    shutil.copytree(MODULE, work)
    go(work, "mod", "vendor")
    # dtm has no setting for the address of its two ports.
    listeners = work / "vendor/github.com/dtm-labs/dtm/dtmsvr/svr.go"
    source = listeners.read_text()
    if source.count(ANY_ADDRESS) != 2:
        raise Failure("dtm's listeners cannot be moved to loopback; adapt tools/server_kinds/dtm.py to its version", 3)
    listeners.write_text(source.replace(ANY_ADDRESS, f'fmt.Sprintf("{HOST}:%d"'))
    go(work, "build", "-mod=vendor", "-trimpath", "-gcflags=all=-N -l", "-ldflags=-s -w", "-o", "dtm", ".")
    return work / "dtm"


def program() -> str:
    digest = hashlib.sha256(b"".join(file.read_bytes() for file in sorted(MODULE.iterdir()))).hexdigest()[:16]
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "nebis"
    ready = cache / f"dtm-{digest}"
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / "dtm.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not ready.exists():
            with tempfile.TemporaryDirectory(dir=cache) as work:
                build(pathlib.Path(work) / "module").rename(ready)
    return str(ready)


class Dtm(Server):
    """Keeps its transactions in a file. Its gRPC port is 10000 above."""

    def command(self) -> list[str]:
        pathlib.Path(self.dir, "conf.yml").write_text(
            f"HttpPort: {self.port}\nGrpcPort: {self.port + 10000}\nTransCronInterval: 1\n")
        return [program(), "-c", "conf.yml"]

    def environment(self) -> dict[str, str]:
        return {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}

    def ready(self) -> bool:
        link = http.client.HTTPConnection(HOST, self.port, timeout=2)
        try:
            link.request("GET", "/api/dtmsvr/version")
            return link.getresponse().status == 200
        except http.client.HTTPException:
            return False
        finally:
            link.close()


KINDS = {"dtm": Dtm}
