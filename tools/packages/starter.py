# SPDX-License-Identifier: Apache-2.0
"""Lays out the native libraries and licences of the Spring starter's jar."""
import hashlib
import json
import os
import shutil
from pathlib import Path
from xml.etree import ElementTree

from .contents import Component, cyclonedx, in_bundle, in_portable

JAVA = Path(__file__).resolve().parents[2] / "bindings/java"
# Where io.nebis.engine.library.BundledLibrary looks.
FULL = f"io/nebis/native/linux-{os.uname().machine}"
PORTABLE = "io/nebis/native/portable"
LICENCES = "META-INF/nebis/licenses"
CONTENTS = "META-INF/nebis/contents.cdx.json"


def portable_libraries(folder: Path) -> list[Path]:
    """Returns the library of each target in the output of tools/portable."""
    return sorted(file for name in ("libnebis.so", "nebis.dll", "libnebis.dylib") for file in folder.glob(f"*/{name}"))


def add_portable(folder: Path, classes: Path) -> None:
    for library in portable_libraries(folder):
        target = classes / PORTABLE / library.parent.name
        target.mkdir(parents=True)
        content = library.read_bytes()
        (target / library.name).write_bytes(content)
        (target / "files.txt").write_text(f"{hashlib.sha256(content).hexdigest()}  {library.name}\n")
    shutil.copytree(folder / "licenses", classes / LICENCES)


def dashboard_packages() -> set[Component]:
    """Returns the npm packages in the page that each library embeds. esbuild only bundles them."""
    locked = json.loads((JAVA.parents[1] / "dashboard/package-lock.json").read_text())["packages"]
    return {Component("npm", name, locked[f"node_modules/{name}"]["version"])
            for name in locked[""]["dependencies"] if name != "esbuild"}


def list_licences(classes: Path) -> None:
    packages = in_bundle(classes / FULL)
    lines = ["Nebis is under the Apache License 2.0; see META-INF/LICENSE.", "",
             f"The full library comes with these Debian packages. Their licences are in {FULL}/LICENSES.txt.",
             "", *(f"  {name} {version}" for _, name, version in sorted(packages))]
    page = dashboard_packages()
    lines += ["", "The dashboard contains these npm packages, and serves their licences as licenses.txt.", "",
              *(f"  {name} {version}" for _, name, version in sorted(page))]
    if texts := sorted((classes / LICENCES).glob("*")):
        lines += ["", f"The libraries in {PORTABLE}/ contain code under these licences:", "",
                  *(f"  {LICENCES}/{text.name}" for text in texts)]
    (classes / CONTENTS).parent.mkdir(parents=True, exist_ok=True)
    release = ElementTree.parse(JAVA / "pom.xml").findtext("{*}version", "")
    (classes / CONTENTS).write_text(
        cyclonedx("nebis-spring-boot-starter", release, packages | page | in_portable(classes / LICENCES)))
    (classes / "META-INF/THIRD-PARTY.txt").write_text("\n".join(lines) + "\n")


def share_downloads(repository: Path) -> None:
    """Links all of the user's local repository except io.nebis, so that a test installs nothing there."""
    shared = Path.home() / ".m2/repository"
    for group in ("org", "com", "io"):
        (shared / group).mkdir(parents=True, exist_ok=True)
    (repository / "io").mkdir(parents=True)
    for folder in [*shared.iterdir(), *(shared / "io").iterdir()]:
        if folder not in (shared / "io", shared / "io/nebis"):
            (repository / folder.relative_to(shared)).symlink_to(folder)
