# SPDX-License-Identifier: Apache-2.0
"""Installs programs that Debian lacks from conda-forge, once for each user."""
import fcntl
import os
import pathlib
import shutil
import subprocess

from .base import Failure


def install(package: str, version: str, alternative: str) -> pathlib.Path:
    """Returns the package's prefix. `alternative` tells a user without micromamba what else to do."""
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "nebis"
    prefix = cache / f"{package}-{version}"
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / f"{package}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (prefix / ".complete").exists():
            if not shutil.which("micromamba"):
                raise Failure(f"{package} {version} is missing: put micromamba on the PATH, or {alternative}", 3)
            shutil.rmtree(prefix, ignore_errors=True)
            result = subprocess.run(["micromamba", "create", "-q", "-y", "-p", str(prefix), "--override-channels",
                                     "-c", "conda-forge", f"{package}={version}"],
                                    stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
            if result.returncode != 0:
                raise Failure(f"micromamba could not install {package} {version}:\n{result.stderr[-1500:]}")
            (prefix / ".complete").touch()
    return prefix
