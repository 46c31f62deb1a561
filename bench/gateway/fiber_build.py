# SPDX-License-Identifier: Apache-2.0
"""Builds the Go program in fiber/."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from processes import BenchError

SOURCE = Path(__file__).resolve().parent / "fiber"
# From this version on, Go downloads the toolchain that go.mod asks for. Debian 12 has 1.19.
OLDEST_GO = (1, 21)


def is_recent(go: str) -> bool:
    if shutil.which(go) is None:
        return False
    version = re.search(r"go(\d+)\.(\d+)", subprocess.run([go, "version"], capture_output=True, text=True).stdout)
    return version is not None and (int(version[1]), int(version[2])) >= OLDEST_GO


def find_go(folder: Path) -> str:
    """Returns a recent Go. If the machine has none, installs conda-forge's into `folder`."""
    own = str(folder / "bin/go")
    for go in ("go", "/usr/local/go/bin/go", own):
        if is_recent(go):
            return go
    if shutil.which("micromamba") is None:
        raise BenchError("Fiber needs Go 1.21 or later. Put it or micromamba on PATH, or leave Fiber out with "
                         "--only to-nginx idle-connection")
    print(f"Installing Go from conda-forge into {folder}", file=sys.stderr)
    if subprocess.call(["micromamba", "create", "--yes", "--quiet", "--prefix", str(folder), "--override-channels",
                        "--channel", "conda-forge", "go-nocgo"], stdout=sys.stderr):
        raise BenchError("micromamba could not install Go; its output above says why")
    return own


def build_fiber(folder: Path) -> Path:
    """Returns the program, which it builds in `folder`. Go's caches make all builds after the first quick."""
    folder.mkdir(parents=True, exist_ok=True)
    go = find_go(folder / "go")
    print("Building the Fiber proxy", file=sys.stderr)
    binary = folder / "fiber-proxy"
    if subprocess.call([go, "build", "-buildvcs=false", "-o", str(binary), "."], cwd=SOURCE,
                       env=os.environ | {"CGO_ENABLED": "0"}):
        raise BenchError(f"go could not build {SOURCE}; its output above says why")
    return binary
