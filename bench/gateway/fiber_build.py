# SPDX-License-Identifier: Apache-2.0
"""Builds the Go program in fiber/."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from processes import BenchError

SOURCE = Path(__file__).resolve().parent / "fiber"


def build_fiber(folder: Path) -> Path:
    """Returns the program, which it builds in `folder`. Go's caches make all builds after the first quick."""
    if shutil.which("go") is None:
        raise BenchError("Fiber needs Go 1.27. Put it on PATH, or leave Fiber out with --only to-nginx idle-connection")
    folder.mkdir(parents=True, exist_ok=True)
    print("Building the Fiber proxy", file=sys.stderr)
    binary = folder / "fiber-proxy"
    if subprocess.call(["go", "build", "-buildvcs=false", "-o", str(binary), "."], cwd=SOURCE,
                       env=os.environ | {"CGO_ENABLED": "0"}):
        raise BenchError(f"go could not build {SOURCE}; its output above says why")
    return binary
