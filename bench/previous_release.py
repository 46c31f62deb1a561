# SPDX-License-Identifier: Apache-2.0
"""The release that the benchmarks compare with, and its build."""
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from results import BenchError

VERSION = "0.9.0"
COMMIT = "39c54453"

ROOT = Path(__file__).resolve().parents[1]
TREE = ROOT / f"build/previous-{COMMIT}"  # shared with tests/compat/mixed-fleet


def unpack() -> None:
    archive = subprocess.run(["git", "archive", COMMIT], cwd=ROOT, stdout=subprocess.PIPE)
    if archive.returncode != 0:
        raise BenchError(f"this clone lacks the commit {COMMIT}; run `git fetch --unshallow`, or pass --no-compare")
    TREE.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=TREE.parent) as folder:
        subprocess.run(["tar", "-x", "--one-top-level=tree"], cwd=folder, input=archive.stdout, check=True)
        Path(folder, "tree").rename(TREE)


def build(target: str) -> None:
    print(f"Building {target} of release {VERSION} in {TREE}", file=sys.stderr)
    if not (TREE / "CMakePresets.json").is_file():
        unpack()
    if not (TREE / "build/release/build.ninja").is_file():
        prefixes = f"{ROOT}/build/deps/usr:{os.environ.get('CMAKE_PREFIX_PATH', '')}"
        subprocess.run(["cmake", "--preset", "release"], cwd=TREE, env=os.environ | {"CMAKE_PREFIX_PATH": prefixes},
                       stdout=subprocess.DEVNULL, check=True)
    jobs = os.environ.get("JOBS") or len(os.sched_getaffinity(0))
    subprocess.run(["cmake", "--build", "build/release", f"-j{jobs}", "--target", target], cwd=TREE, stdout=sys.stderr,
                   check=True)
