# SPDX-License-Identifier: Apache-2.0
"""The jars of servers that Debian does not package. Maven fetches them once, and their checksums are pinned."""
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile
import xml.sax.saxutils

from .base import Failure

PINS = pathlib.Path(__file__).resolve().parent / "jars"
COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"


def java_tool(program: str) -> str:
    if path := shutil.which(program):
        return path
    raise Failure(f"{program} is missing; install JDK 25 and Maven 3.10, or newer versions", 3)


def jars(name: str) -> str:
    """Returns a folder with the dependencies of jars/NAME.xml, which must match jars/NAME.sha256.

    Maven's own settings choose the registry, unless NEBIS_MAVEN_URL names a mirror."""
    pinned = (PINS / f"{name}.sha256").read_text()
    digest = hashlib.sha256((PINS / f"{name}.xml").read_bytes() + pinned.encode()).hexdigest()[:16]
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "nebis" / "jars"
    ready = cache / f"{name}-{digest}"
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not ready.is_dir():
            with tempfile.TemporaryDirectory(dir=cache) as work:
                fetched = fetch(name, pathlib.Path(work))
                found = "".join(f"{hashlib.sha256(jar.read_bytes()).hexdigest()}  {jar.name}\n"
                                for jar in sorted(fetched.iterdir()))
                if found != pinned:
                    raise Failure(f"the jars of {name} differ from {PINS / name}.sha256; Maven fetched:\n{found}", 3)
                fetched.rename(ready)
    return str(ready)


def fetch(name: str, work: pathlib.Path) -> pathlib.Path:
    shutil.copy(PINS / f"{name}.xml", work / "pom.xml")
    command = [java_tool("mvn"), "-B", "-q", COPY, "-DoutputDirectory=lib", "-DincludeScope=runtime"]
    if mirror := os.environ.get("NEBIS_MAVEN_URL"):
        (work / "settings.xml").write_text(
            "<settings><mirrors><mirror><id>nebis</id><mirrorOf>*</mirrorOf>"
            f"<url>{xml.sax.saxutils.escape(mirror)}</url></mirror></mirrors></settings>")
        command += ["-s", "settings.xml"]
    result = subprocess.run(command, cwd=work, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise Failure(f"Maven could not fetch the jars of {name}; check its settings, or set NEBIS_MAVEN_URL:\n"
                      f"{(result.stdout + result.stderr)[-1500:]}", 3)
    return work / "lib"
