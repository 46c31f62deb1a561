#!/usr/bin/env python3
"""A bundled library that lacks an update stops a release, unless that is allowed."""
import json
import os
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))
from packages import contents


class Contents(unittest.TestCase):
    def test_only_an_update_of_a_bundled_library_stops_the_build(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "apt-get").write_text("#!/bin/sh\necho 'Inst zlib1g [1] (2 Debian-Security:12/oldstable [amd64])'\n")
        (folder / "apt-get").chmod(0o755)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{folder}:{os.environ['PATH']}", NEBIS_ALLOW_OUTDATED=""))
        self.assertEqual(contents.missing_updates(contents.installed("libexpat1")), [])
        [problem] = contents.missing_updates(contents.installed("libexpat1", "zlib1g"))
        self.assertRegex(problem, "^zlib .*apt-get upgrade")
        self.assertRaisesRegex(SystemExit, "NEBIS_ALLOW_OUTDATED", contents.require_current, [problem])
        os.environ["NEBIS_ALLOW_OUTDATED"] = "1"
        contents.require_current([problem])

    def test_a_package_url_has_debians_whole_version(self):
        text = contents.cyclonedx("nebis", "1", [contents.Component("deb", "expat", "2.5.0-1+deb12u2")])
        self.assertEqual(json.loads(text)["components"][0]["purl"],
                         "pkg:deb/debian/expat@2.5.0-1%2Bdeb12u2?arch=source&distro=debian-12")


if __name__ == "__main__":
    unittest.main()
