# SPDX-License-Identifier: Apache-2.0
"""TiDB 8.4's SQL layer with its built-in storage, without TiKV. Go builds it once from pinned modules."""
import fcntl
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile

from .base import HOST, Failure, Server, need_go
from .mariadb import Mariadb

REVISION = "20241125141335-ec8b81b98edc"
SERVER = (f"github.com/pingcap/tidb@v1.1.0-beta.0.{REVISION}", "h1:la96J36FQnfK11gr2lvhyG+GF+fK9jK8T/MrDEQNjHQ=")
PARSER = (f"github.com/pingcap/tidb/pkg/parser@v0.0.0-{REVISION}", "h1:e8lVSaBQxHc5cGq/alpqiXyRLZJAShIkoqgSe/htIu8=")


def go(work: pathlib.Path, *arguments: str) -> str:
    result = subprocess.run([need_go(), *arguments], cwd=work, stdin=subprocess.DEVNULL, text=True,
                            env={**os.environ, "CGO_ENABLED": "0", "GOWORK": "off"}, capture_output=True, check=False)
    if result.returncode != 0:
        raise Failure(f"Go could not build TiDB; check GOPROXY:\n{result.stderr[-1500:]}", 3)
    return result.stdout


def download(work: pathlib.Path, module: str, checksum: str) -> pathlib.Path:
    found = json.loads(go(work, "mod", "download", "-json", module))
    if found["Sum"] != checksum:
        raise Failure(f"{module} has the checksum {found['Sum']} instead of {checksum}", 3)
    return pathlib.Path(found["Dir"])


def build(work: pathlib.Path) -> pathlib.Path:
    print("Building TiDB once; this takes about ten CPU minutes", file=sys.stderr, flush=True)
    source = download(work, *SERVER)
    for name in ("go.mod", "go.sum"):
        shutil.copyfile(source / name, work / name)
    # The module expects its parser in a folder that is published as a module of its own.
    go(work, "mod", "edit", f"-replace=github.com/pingcap/tidb/pkg/parser={download(work.parent, *PARSER)}")
    go(source, "build", f"-modfile={work}/go.mod", "-buildvcs=false", "-gcflags=all=-N -l -dwarf=false",
       "-ldflags=-s -w -checklinkname=0", "-o", str(work / "tidb-server"), "./cmd/tidb-server")
    return work / "tidb-server"


def program() -> str:
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "nebis"
    ready = cache / f"tidb-{REVISION}"
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / "tidb.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not ready.exists():
            with tempfile.TemporaryDirectory(dir=cache) as work:
                build(pathlib.Path(work)).rename(ready)
    return str(ready)


class Tidb(Server):
    """Has the database and the users of MariaDB."""

    start_seconds = 180

    def command(self) -> list[str]:
        pathlib.Path(self.dir, "first.sql").write_text(Mariadb.FIRST)
        pathlib.Path(self.dir, "tidb.toml").write_text(
            f'enable-telemetry = false\nsplit-table = false\ntmp-storage-path = "{self.dir}/spill"\n'
            "[performance]\nmax-txn-ttl = 15000\n")  # an open transaction's locks expire after about 30 seconds
        return [program(), "-config", "tidb.toml", "-host", HOST, "-P", str(self.port), "-report-status=false",
                "-L", "error", "-store", "unistore", "-path", f"{self.dir}/data", "-temp-dir", f"{self.dir}/temp",
                "-socket", f"{self.dir}/tidb.sock", "-initialize-sql-file", "first.sql"]

    def ready(self) -> bool:
        with socket.create_connection((HOST, self.port), timeout=2) as link:
            return bool(link.recv(16))


KINDS = {"tidb": Tidb}
