# SPDX-License-Identifier: Apache-2.0
"""Runs commands, shows progress, and keeps finished steps in a cache that all checkouts share."""
import fcntl
import hashlib
import os
import shlex
import shutil
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "nebis/portable"
PROGRESS_SECONDS = 30
MAX_ERROR_LINES = 60


class BuildError(Exception):
    pass


def run(command: Sequence[str | Path], folder: Path | None = None) -> str:
    """Returns the command's output, which is shown only if it fails."""
    words = [str(word) for word in command]
    done = subprocess.run(words, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace")
    if done.returncode != 0:
        raise BuildError("\n".join([f"{shlex.join(words)} failed:", *done.stdout.splitlines()[-MAX_ERROR_LINES:]]))
    return done.stdout


@contextmanager
def progress(title: str) -> Iterator[None]:
    started = time.monotonic()
    finished = threading.Event()

    def report() -> None:
        while not finished.wait(PROGRESS_SECONDS):
            print(f"{title} ({time.monotonic() - started:.0f} s)", flush=True)

    print(title, flush=True)
    threading.Thread(target=report, daemon=True).start()
    try:
        yield
    finally:
        finished.set()


def fingerprint(*inputs: object) -> str:
    return hashlib.sha256(repr(inputs).encode()).hexdigest()[:10]


def cached(name: str, title: str, fill: Callable[[Path], object]) -> Path:
    """Returns a folder of the cache, after filling it if no earlier run has finished that."""
    folder = CACHE / name
    if (folder / ".complete").exists():
        return folder
    folder.parent.mkdir(parents=True, exist_ok=True)
    with progress(title), Path(f"{folder}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / ".complete").exists():
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            fill(folder)
            (folder / ".complete").touch()
    return folder
