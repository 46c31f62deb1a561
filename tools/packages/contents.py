# SPDX-License-Identifier: Apache-2.0
"""Lists the third-party code in a package as CycloneDX, and checks it for security updates."""
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote

SOURCE_FORMAT = "--showformat=${source:Package} ${source:Version}\n"


class Component(NamedTuple):
    kind: str  # the type of its package URL
    name: str
    version: str

    def as_json(self) -> dict[str, str]:
        name = f"{quote(self.name)}@{quote(self.version)}"
        url = f"deb/debian/{name}?arch=source&distro=debian-12" if self.kind == "deb" else f"{self.kind}/{name}"
        return {"type": "library", "name": self.name, "version": self.version, "purl": f"pkg:{url}"}


def installed(*arguments: str) -> set[Component]:
    """Returns the sources of the Debian packages that these arguments of dpkg-query select."""
    listing = subprocess.check_output(["dpkg-query", "--show", SOURCE_FORMAT, *arguments], text=True)
    return {Component("deb", *line.split()) for line in listing.splitlines()}


def in_bundle(folder: Path) -> set[Component]:
    text = (folder / "LICENSES.txt").read_text("utf-8")
    return {Component("deb" if separator == "=" else "generic", name, version)
            for name, separator, version in re.findall(r"^==== (\S+)([= ])(\S+)$", text, re.MULTILINE)}


def in_dashboard(licences: Path) -> set[Component]:
    text = licences.read_text("utf-8") if licences.exists() else ""
    return {Component("npm", *found) for found in re.findall(r"-{80}\n(\S+) (\S+)\n", text)}


def in_portable(licences: Path) -> set[Component]:
    """Each licence begins with a name and a version. Only Debian's versions have a revision."""
    heads = [file.read_text("utf-8").partition("\n")[0].split(" ", 1) for file in licences.glob("*.txt")]
    return {Component("deb" if "-" in version else "generic", name, version) for name, version in heads}


def cyclonedx(name: str, version: str, components: Iterable[Component]) -> str:
    return json.dumps({"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
                       "metadata": {"component": {"type": "application", "name": name, "version": version}},
                       "components": [one.as_json() for one in sorted(components)]}, indent=1) + "\n"


def missing_updates(components: set[Component]) -> list[str]:
    """Names the copied packages that apt could upgrade. Debian moves security updates into its point releases, so
    every update counts."""
    plan = subprocess.check_output(["apt-get", "--simulate", "dist-upgrade"], text=True)
    packages = re.findall(r"^Inst (\S+) \[", plan, re.MULTILINE)
    return [f"{one.name} {one.version} lacks an update; run `apt-get upgrade`."
            for one in sorted(installed(*packages) & components if packages else [])]


def require_current(problems: list[str]) -> None:
    for problem in problems:
        print(f"package: {problem}", file=sys.stderr)
    if problems and os.getenv("NEBIS_ALLOW_OUTDATED") != "1":
        sys.exit("package: set NEBIS_ALLOW_OUTDATED=1 to ship these versions anyway")
