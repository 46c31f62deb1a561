# SPDX-License-Identifier: Apache-2.0
"""Packs the starters as a zip file with the layout of a Maven repository, and the files that Maven Central requires."""
import hashlib
import io
import os
import subprocess
import tempfile
import zipfile
from pathlib import Path
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from .starter import JAVA


def with_project_url(pom: bytes) -> bytes:
    if not (url := escape(os.getenv("NEBIS_PROJECT_URL", ""))):
        return pom
    text = pom.decode().replace("<url/>", f"<url>{url}</url>")
    return text.replace("<connection/>", f"<connection>scm:git:{url}</connection>").encode()


def signature(content: bytes, key: str) -> bytes:
    # The standard input stays the terminal, so that gpg can ask for a passphrase.
    with tempfile.NamedTemporaryFile() as file:
        Path(file.name).write_bytes(content)
        return subprocess.check_output(
            ["gpg", "--batch", "--armor", "--local-user", key, "--output", "-", "--detach-sign", file.name])


def add_file(archive: zipfile.ZipFile, name: str, content: bytes, key: str | None) -> None:
    files = {name: content}
    for algorithm in "md5", "sha1", "sha256":
        files[f"{name}.{algorithm}"] = hashlib.new(algorithm, content).hexdigest().encode()
    if key:
        files[f"{name}.asc"] = signature(content, key)
    for path, data in files.items():
        entry = zipfile.ZipInfo(path)
        entry.external_attr = 0o644 << 16
        archive.writestr(entry, data)


def write_repository(boot: Path, cloud: Path, test: Path, folder: Path) -> Path:
    """The jars with sources and Javadoc must lie beside the three jars."""
    version = boot.stem.removeprefix("nebis-spring-boot-starter-")
    path = folder / f"nebis-maven-{version}.zip"
    key = os.getenv("NEBIS_SIGNING_KEY")
    with zipfile.ZipFile(path, "w") as archive:
        for module, jar in (".", None), ("starter", boot), ("cloud-starter", cloud), ("spring-test", test):
            artifact = jar.stem.removesuffix(f"-{version}") if jar else "nebis-parent"
            start = f"io/nebis/{artifact}/{version}/{artifact}-{version}"
            add_file(archive, f"{start}.pom", with_project_url((JAVA / module / "pom.xml").read_bytes()), key)
            if jar:
                for kind in "", "-sources", "-javadoc":
                    add_file(archive, f"{start}{kind}.jar", jar.with_stem(jar.stem + kind).read_bytes(), key)
    return path


def read_artifacts(path: Path) -> dict[str, bytes]:
    """Returns the jars and POMs of an archive of `write_repository`. Raises ValueError if Central would refuse them."""
    with zipfile.ZipFile(path) as archive:
        files = {name: archive.read(name) for name in archive.namelist()}
    artifacts = {name: content for name, content in files.items() if name.endswith((".jar", ".pom"))}
    if not artifacts:
        raise ValueError("it has no jar or POM; name a release's nebis-maven-*.zip")
    for name, content in artifacts.items():
        if files.get(f"{name}.sha256") != hashlib.sha256(content).hexdigest().encode():
            raise ValueError(f"{name} does not match its checksum; download the release again")
        if name.endswith(".pom") and not ElementTree.fromstring(content).findtext("{*}url"):
            raise ValueError(f"{name} lacks the project's address; pack again with NEBIS_PROJECT_URL")
    return artifacts


def signed_repository(path: Path, key: str) -> bytes:
    """Returns a copy of the archive in which each jar and POM has a signature of this key."""
    signed = io.BytesIO()
    with zipfile.ZipFile(signed, "w") as archive:
        for name, content in read_artifacts(path).items():
            add_file(archive, name, content, key)
    return signed.getvalue()
