#!/usr/bin/env python3
"""tools/bundle on libnebis.so, whose path is the argument.

Run it under `tools/servers run --strict postgres mariadb`.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
LIBRARY = Path(sys.argv[1]).resolve()
SQLITE = {"driver": "sqlite", "path": "records.db", "create-schema": True}


def run(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


def configuration(source):
    return json.dumps({"nebis": {"idempotent": {"datasources": {"primary": source}}}})


class Bundle(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        subprocess.run([ROOT / "tools/bundle", LIBRARY, cls.scratch / "made"], check=True)
        cls.folder = (cls.scratch / "made").rename(cls.scratch / "moved here")
        subprocess.run(["cc", f"-I{ROOT}/bindings/c/include", HERE / "host.c", "-o", cls.scratch / "host"], check=True)

    def host(self, text, *others, code=0, **environment):
        result = run(self.scratch / "host", self.folder / LIBRARY.name, text, *others, cwd=self.scratch,
                     env=environment)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr[-2000:])
        return result

    def test_needs_only_glibc_and_libgcc(self):
        mapped = set(re.findall(r" (/.*\.so.*)", self.host(configuration(SQLITE)).stdout))
        outside = {Path(file).name.partition(".so")[0] for file in mapped if Path(file).parent != self.folder}
        self.assertEqual({name for name in outside if not name.startswith(("ld-linux", "libdl"))},
                         {"libc", "libm", "libresolv", "libgcc_s"})
        self.assertEqual((self.folder / "glibc.txt").read_text(), "2.34\n")

    def test_needs_no_libgcc_newer_than_the_systems_with_that_glibc_have(self):
        """This machine's libgcc_s may be the compiler's. RHEL 9 has that of GCC 11."""
        headers = run("objdump", "--private-headers", *self.folder.glob("*.so*")).stdout
        self.assertLessEqual(max(map(int, re.findall(r" GCC_(\d+)", headers))), 11)

    def test_shares_no_symbol_with_the_libstdcxx_and_openssl_of_the_process(self):
        others = ["libstdc++.so.6", "libssl.so.3", "libcrypto.so.3"]
        log = self.host(configuration(SQLITE), *others, LD_DEBUG="bindings").stderr
        bindings = [(Path(source), Path(target), symbol) for source, target, symbol in
                    re.findall(r"binding file (.+) \[0\] to (.+) \[0\]: \w+ symbol `(\w+)'", log)]
        own = [(target.name, symbol) for source, target, symbol in bindings if source.parent == self.folder]
        self.assertIn("__cxa_throw", [symbol for _, symbol in own])
        self.assertEqual([binding for binding in own if binding[0] in others], [])
        self.assertIn(":1:", self.host("a: [", *others, code=1).stdout)  # yaml-cpp throws

    def test_reaches_the_sql_servers(self):
        for name, source in {"POSTGRES": {"driver": "postgres", "database": "postgres"},
                             "MARIADB": {"driver": "mysql", "database": "app"}}.items():
            source |= {"address": os.environ[f"NEBIS_TEST_{name}"], "username": "app", "password": "app-secret",
                       "create-schema": True}
            mapped = self.host(configuration(source)).stdout
            self.assertNotIn("libmariadb3/plugin", mapped)

    def test_lists_its_files_and_their_licences(self):
        self.assertEqual(run("sha256sum", "--check", "files.txt", cwd=self.folder).returncode, 0)
        listed = {line.split()[1] for line in (self.folder / "files.txt").read_text().splitlines()}
        self.assertEqual(listed | {"files.txt"}, {file.name for file in self.folder.iterdir()})
        self.assertIn("caching_sha2_password.so", listed)
        licences = (self.folder / "LICENSES.txt").read_text()
        for text in "==== openssl=", "==== mariadb=", "GNU LESSER GENERAL PUBLIC LICENSE", "GCC RUNTIME LIBRARY":
            self.assertIn(text, licences)

    def test_accepts_a_library_without_a_package_only_for_local_use(self):
        own, user = self.scratch / "libown.so", self.scratch / "libuser.so"
        link = ["cc", "-shared", "-Wl,--no-as-needed", f"-L{self.scratch}", f"-Wl,-rpath,{self.scratch}", "-lz"]
        subprocess.run([*link, "-o", own], check=True)
        subprocess.run([*link, "-lown", "-o", user], check=True)
        self.assertIn("libown.so is unknown", run(ROOT / "tools/bundle", user, self.scratch / "refused").stderr)

        subprocess.run([ROOT / "tools/bundle", "--local", user, self.scratch / "local"], check=True)
        self.assertRegex((self.scratch / "local/LICENSES.txt").read_text(), "(?s)not included.*libown.so.*==== zlib=")

        without_dpkg = self.scratch / "programs"
        without_dpkg.mkdir()
        for name in ("as", "cc", "ld", "ldd", "patchelf", "strip"):
            (without_dpkg / name).symlink_to(shutil.which(name))
        subprocess.run([sys.executable, ROOT / "tools/bundle", "--local", user, self.scratch / "elsewhere"], check=True,
                       env={"PATH": without_dpkg})
        self.assertRegex((self.scratch / "elsewhere/LICENSES.txt").read_text(), "(?s)not included.*libz.so")

    def test_refuses_other_files_and_a_folder_in_use(self):
        self.assertIn("is not a 64-bit", run(ROOT / "tools/bundle", __file__, self.scratch / "new").stderr)
        self.assertIn("is not empty", run(ROOT / "tools/bundle", LIBRARY, self.folder).stderr)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
