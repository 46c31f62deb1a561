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


class MavenBundle(unittest.TestCase):
    def test_each_file_has_checksums_and_a_signature(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        url = "https://git.example/nebis?a&b"
        self.enterContext(mock.patch.dict(os.environ, GNUPGHOME=str(folder), NEBIS_SIGNING_KEY="test@nebis.invalid",
                                          NEBIS_PROJECT_URL=url))
        self.addCleanup(subprocess.call, ["gpgconf", "--kill", "all"])
        subprocess.check_call(["gpg", "-q", "--batch", "--passphrase=", "--quick-gen-key", "test@nebis.invalid",
                               "ed25519"])
        jars = [folder / f"nebis-spring-{name}-1.2.3.jar" for name in ("boot-starter", "cloud-starter", "test")]
        for jar in jars:
            for kind in "", "-sources", "-javadoc":
                jar.with_stem(jar.stem + kind).write_text(jar.stem + kind)
        with zipfile.ZipFile(write_repository(*jars, folder)) as archive:
            archive.extractall(folder)

        files = [file for file in folder.glob("io/nebis/*/1.2.3/*") if file.suffix in (".jar", ".pom")]
        self.assertEqual(len(files), 13)
        for file in files:
            for name in "md5", "sha1":
                self.assertEqual(Path(f"{file}.{name}").read_text(), hashlib.new(name, file.read_bytes()).hexdigest())
            subprocess.run(["gpg", "--verify", f"{file}.asc", file], capture_output=True, check=True)
        parent = ElementTree.parse(folder / "io/nebis/nebis-parent/1.2.3/nebis-parent-1.2.3.pom")
        self.assertEqual([parent.findtext(path) for path in ("{*}url", "{*}scm/{*}url")], [url, url])


if __name__ == "__main__":
    unittest.main()
