# SPDX-License-Identifier: Apache-2.0
"""Packs the starters as a zip file with the layout of a Maven repository, and the files that Maven Central requires."""
import hashlib
import os
import subprocess
import zipfile
from pathlib import Path
from xml.sax.saxutils import escape

from .starter import JAVA


def with_project_url(pom: bytes) -> bytes:
    if not (url := escape(os.getenv("NEBIS_PROJECT_URL", ""))):
        return pom
    text = pom.decode().replace("<url/>", f"<url>{url}</url>")
    return text.replace("<connection/>", f"<connection>scm:git:{url}</connection>").encode()


def add_file(archive: zipfile.ZipFile, name: str, content: bytes) -> None:
    files = {name: content}
    for algorithm in "md5", "sha1", "sha256":
        files[f"{name}.{algorithm}"] = hashlib.new(algorithm, content).hexdigest().encode()
    if key := os.getenv("NEBIS_SIGNING_KEY"):
        files[f"{name}.asc"] = subprocess.check_output(
            ["gpg", "--batch", "--armor", "--detach-sign", "--local-user", key], input=content)
    for path, data in files.items():
        entry = zipfile.ZipInfo(path)
        entry.external_attr = 0o644 << 16
        archive.writestr(entry, data)


def write_repository(boot: Path, cloud: Path, test: Path, folder: Path) -> Path:
    """The jars with sources and Javadoc must lie beside the three jars."""
    version = boot.stem.removeprefix("nebis-spring-boot-starter-")
    path = folder / f"nebis-maven-{version}.zip"
    with zipfile.ZipFile(path, "w") as archive:
        for module, jar in (".", None), ("starter", boot), ("cloud-starter", cloud), ("spring-test", test):
            artifact = jar.stem.removesuffix(f"-{version}") if jar else "nebis-parent"
            start = f"io/nebis/{artifact}/{version}/{artifact}-{version}"
            add_file(archive, f"{start}.pom", with_project_url((JAVA / module / "pom.xml").read_bytes()))
            if jar:
                for kind in "", "-sources", "-javadoc":
                    add_file(archive, f"{start}{kind}.jar", jar.with_stem(jar.stem + kind).read_bytes())
    return path
