#!/usr/bin/env python3
"""The archive for Maven has what Maven Central requires."""
import hashlib
import os
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path
from unittest import mock
from xml.etree import ElementTree

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))
from packages.maven_bundle import write_repository

SIGN = Path(__file__).resolve().parents[2] / "tools/sign-maven"
KEY = "test@nebis.invalid"
URL = "https://git.example/nebis?a&b"


def files_of(path: Path) -> dict[str, bytes]:
    with zipfile.ZipFile(path) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


class MavenBundle(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.signed = self.folder / "signed.zip"
        self.enterContext(mock.patch.dict(os.environ, GNUPGHOME=str(self.folder)))
        self.addCleanup(subprocess.call, ["gpgconf", "--kill", "all"])
        subprocess.check_call(["gpg", "-q", "--batch", "--passphrase=", "--quick-gen-key", KEY, "ed25519"])

    def pack(self, key: str = "", url: str = URL) -> Path:
        boot, cloud, test = (self.folder / f"nebis-spring-{name}-1.2.3.jar"
                             for name in ("boot-starter", "cloud-starter", "test"))
        for jar in boot, cloud, test:
            for kind in "", "-sources", "-javadoc":
                jar.with_stem(jar.stem + kind).write_text(jar.stem + kind)
        with mock.patch.dict(os.environ, NEBIS_SIGNING_KEY=key, NEBIS_PROJECT_URL=url):
            return write_repository(boot, cloud, test, self.folder)

    def assert_signed(self, path: Path) -> None:
        with zipfile.ZipFile(path) as archive:
            archive.extractall(self.folder)
        files = [file for file in self.folder.glob("io/nebis/*/1.2.3/*") if file.suffix in (".jar", ".pom")]
        self.assertEqual(len(files), 13)
        for file in files:
            for name in "md5", "sha1":
                self.assertEqual(Path(f"{file}.{name}").read_text(), hashlib.new(name, file.read_bytes()).hexdigest())
            subprocess.run(["gpg", "--verify", f"{file}.asc", file], capture_output=True, check=True)

    def assert_refused(self, released: Path, reason: str, key: str = KEY, output: Path | None = None) -> None:
        result = subprocess.run([SIGN, "--key", key, released, output or self.signed], capture_output=True, text=True,
                                check=False)
        self.assertNotEqual(result.returncode, 0)
        self.assertRegex(result.stderr, f"sign-maven: .*{reason}")
        self.assertFalse(self.signed.exists())

    def test_each_file_has_checksums_and_a_signature(self) -> None:
        self.assert_signed(self.pack(KEY))

    def test_each_pom_names_the_repository_and_inherits_no_address(self) -> None:
        poms = [ElementTree.fromstring(text) for name, text in files_of(self.pack()).items() if name.endswith(".pom")]
        paths = "{*}url", "{*}scm/{*}url", "{*}scm/{*}connection"
        self.assertEqual([[pom.findtext(path) for path in paths] for pom in poms], [[URL, URL, f"scm:git:{URL}"]] * 4)

    def test_signing_a_released_archive_adds_only_signatures(self) -> None:
        released = self.pack()
        subprocess.check_output([SIGN, "--key", KEY, released, self.signed])
        self.assert_signed(self.signed)
        others = {name: content for name, content in files_of(self.signed).items() if not name.endswith(".asc")}
        self.assertEqual(others, files_of(released))

    def test_signing_refuses_wrong_arguments(self) -> None:
        released = self.pack()
        self.assert_refused(released, "could not sign", key="nobody@nebis.invalid")
        self.assert_refused(released, "--key is empty", key="")
        self.assert_refused(released, "name a new file", output=released)
        self.assert_refused(SIGN, "not a zip file")

    def test_signing_refuses_an_archive_that_central_would_refuse(self) -> None:
        self.assert_refused(self.pack(url=""), "NEBIS_PROJECT_URL")
        other = self.folder / "other.zip"
        for name, reason in ("notes.txt", "no jar or POM"), ("a.jar", "checksum"):
            with zipfile.ZipFile(other, "w") as archive:
                archive.writestr(name, "changed")
                archive.writestr(f"{name}.sha256", hashlib.sha256(b"released").hexdigest())
            self.assert_refused(other, reason)


if __name__ == "__main__":
    unittest.main()
