# SPDX-License-Identifier: Apache-2.0
"""Fetches the compiler from PyPI, and the libraries' sources from Debian."""
import functools
import getpass
import re
import tempfile
import venv
from pathlib import Path
from typing import NamedTuple

from .steps import BuildError, cached, progress, run

ZIG_VERSION = "0.17.1"
# The release fixes the versions, which are those of the full library. Debian's mirrors drop superseded revisions, so
# an exact revision cannot be pinned.
SUITES = {"Debian": "bookworm", "Debian-Security": "bookworm-security"}
SOURCE_PACKAGES = ("openssl", "zlib", "libzip", "expat", "utfcpp", "yaml-cpp", "prometheus-cpp")


def zig_folder() -> Path:
    def install(folder: Path) -> None:
        with tempfile.TemporaryDirectory() as environment:
            venv.create(environment, with_pip=True)
            run([f"{environment}/bin/pip", "install", "--no-compile", "--only-binary=:all:", "--target", folder,
                 f"ziglang=={ZIG_VERSION}"])

    return cached(f"zig-{ZIG_VERSION}", f"Installing Zig {ZIG_VERSION}", install) / "ziglang"


def source_list() -> str:
    lines = []
    for label, suite in SUITES.items():
        mirrors = run(["apt-get", "indextargets", "--format", "$(REPO_URI)", f"Label: {label}"]).split()
        if not mirrors:
            raise BuildError(f"apt knows no mirror of {suite}; add one to its sources and run `apt-get update`")
        lines.append(f"deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirrors[0]} {suite} main\n")
    return "".join(lines)


class Source(NamedTuple):
    folder: Path
    is_current: bool


def fetch_source(apt: list[str], package: str) -> Path:
    """The cache has a folder for each of Debian's versions."""
    def unpack(folder: Path) -> None:
        with tempfile.TemporaryDirectory() as work:
            run([*apt, "source", "--download-only", package], Path(work))
            run(["dpkg-source", "--no-copy", "--extract", *Path(work).glob("*.dsc"), folder / "source"])

    name = re.findall(r" (\S+)\.dsc ", run([*apt, "source", "--print-uris", package]))[0]
    return cached(f"sources/{name}", f"Downloading {name}", unpack) / "source"


@functools.cache
def sources() -> dict[str, Source]:
    found = {}
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        (work / "lists/partial").mkdir(parents=True)
        (work / "sources.list").write_text(source_list())
        apt = ["apt-get", "-qq", f"-oDir::Etc::SourceList={work}/sources.list", "-oDir::Etc::SourceParts=-",
               f"-oDir::State::Lists={work}/lists", f"-oDir::Cache={work}", "-oDir::State::status=/dev/null",
               "-oAcquire::Retries=3", f"-oAPT::Sandbox::User={getpass.getuser()}"]
        with progress("Looking up Debian's current sources"):
            run([*apt, "--error-on=any", "update"])
        for package in SOURCE_PACKAGES:
            try:
                found[package] = Source(fetch_source(apt, package), True)
            except BuildError:  # some mirrors list security updates without carrying their sources
                found[package] = Source(fetch_source(apt, f"{package}/{SUITES['Debian']}"), False)
    return found


def source_folder(package: str) -> Path:
    """The source with Debian's patches applied."""
    return sources()[package].folder


def source_version(package: str) -> str:
    return (source_folder(package) / "debian/changelog").read_text(errors="replace").split()[1].strip("()")


def source_warnings() -> list[str]:
    return [f"{package} {source_version(package)} lacks Debian's latest security update, whose source could not be "
            "downloaded. Try again, or give apt another mirror."
            for package, source in sources().items() if not source.is_current]
