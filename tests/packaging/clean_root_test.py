#!/usr/bin/env python3
"""Tests the packages of a folder in a new Debian 12 from debootstrap. `make test-package` runs it."""
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[1]
DEPLOY = SOURCE / "deploy"
PACKAGES = Path(sys.argv[1]).resolve()
BASE = SOURCE / "build/clean-root"
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
PROXIES = {name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")}
LOOPBACK = ["--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0"]
CLIENT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def run(*command, **options):
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                            **options)
    assert result.returncode == 0, f"{command} ended with {result.returncode}:\n{result.stdout}"
    return result.stdout


def package(pattern):
    file, = PACKAGES.glob(pattern)
    return file


def platforms() -> list[str]:
    """Returns the platforms that `make package` was asked to put into the jar."""
    known = run(SOURCE / "tools/portable", "--list").split()
    return [name for name in known if name in os.getenv("NEBIS_PACKAGE_ARGS", "").split()] or known


def setUpModule():
    assert os.geteuid() == 0, "debootstrap and chroot need root"
    if not BASE.exists():
        source = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Codename: bookworm", "Label: Debian")
        partial = BASE.with_suffix(".partial")
        shutil.rmtree(partial, ignore_errors=True)
        run("unshare", "--mount", "debootstrap", "--variant=minbase", "bookworm", partial, source.split()[0])
        partial.rename(BASE)


class Jar(unittest.TestCase):
    def setUp(self):
        self.file = package("nebis-spring-boot-starter-*.jar")
        self.jar = zipfile.Path(self.file)

    def test_has_every_target(self):
        self.assertCountEqual([folder.name for folder in (self.jar / "io/nebis/native/portable").iterdir()],
                              platforms())

    def test_has_the_licences_that_it_lists(self):
        listed = re.findall(r"\S+/\S+\.txt", (self.jar / "META-INF/THIRD-PARTY.txt").read_text())
        for name in listed:
            self.assertGreater(len((self.jar / name).read_bytes()), 500, name)
        for library in "boost", "openssl", "zlib", "libzip", "expat", "utfcpp", "yaml-cpp", "mingw", "musl":
            self.assertIn(library, " ".join(listed))

    def test_is_in_the_maven_archive(self):
        with zipfile.ZipFile(package("nebis-maven-*.zip")) as archive:
            for file in self.file, package("nebis-spring-cloud-starter-*.jar"), package("nebis-spring-test-*.jar"):
                name, = (name for name in archive.namelist() if name.endswith(file.name))
                self.assertEqual(archive.read(name), file.read_bytes())
                self.assertIn(name.removesuffix("jar") + "pom", archive.namelist())


class Files(unittest.TestCase):
    def test_each_has_the_version_a_checksum_and_a_list_of_contents(self) -> None:
        version, = re.findall(r"project\(Nebis VERSION (\S+)", (SOURCE / "CMakeLists.txt").read_text())
        checked = run("sha256sum", "--check", "SHA256SUMS", cwd=PACKAGES, env=ENVIRONMENT)
        for pattern in ("nebis_{}-*.deb", "libnebis1_{}-*.deb", "libnebis-dev_{}-*.deb", "nebis-{}-*.tar.gz",
                        "nebis-spring-boot-starter-{}.jar", "nebis-spring-cloud-starter-{}.jar",
                        "nebis-spring-test-{}.jar", "nebis-maven-{}.zip", "nebis_django-{}-*.whl",
                        "nebis-express-{}.tgz"):
            with self.subTest(pattern):
                name = package(pattern.format(version)).name
                self.assertIn(f"{name}: OK", checked)
                self.assertIn(f"{name}.cdx.json: OK", checked)


class CleanRoot(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(dir=BASE.parent))) / "root"
        run("cp", "-a", "--reflink=auto", BASE, self.root)
        shutil.copytree(PACKAGES, self.root / "packages")
        for file in "etc/resolv.conf", "etc/hosts":
            shutil.copyfile(f"/{file}", self.root / file)

    def inside(self, command, user=0, folder="/"):
        """The mount of /proc ends with the command."""
        return ["unshare", "--mount-proc", f"--root={self.root}", f"--wd={folder}", f"--setuid={user}",
                f"--setgid={user}", *command]

    def shell(self, script):
        return run(*self.inside(["sh", "-ec", script]), env=ENVIRONMENT | PROXIES)

    def start(self, command, user):
        """Starts a gateway and returns its process, with `url` and `admin`."""
        log = Path(tempfile.mkstemp(dir=self.root.parent)[1])
        with log.open("w") as file:
            process = subprocess.Popen(self.inside([*command, *LOOPBACK], user, "/var/lib/nebis"), stdout=file,
                                       stderr=file, env=ENVIRONMENT)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        deadline = time.monotonic() + 120
        while not (found := re.search(r"admin on (\S+)\s.*listening on (\S+)\s", log.read_text(), re.DOTALL)):
            self.assertTrue(process.poll() is None and time.monotonic() < deadline, log.read_text())
            time.sleep(0.02)
        process.admin, process.url = found.groups()
        return process

    def stop(self, process):
        process.terminate()
        self.assertEqual(process.wait(120), 0)

    def replayed(self, gateway, key):
        request = urllib.request.Request(gateway.url + "/orders", b"item=tea", {"Idempotency-Key": key})
        with CLIENT.open(request, timeout=120) as response:
            return response.headers["Idempotency-Replayed"] == "true"

    def assert_protects(self, gateway, key):
        self.assertEqual([self.replayed(gateway, key), self.replayed(gateway, key)], [False, True])

    def assert_serves(self, url, text):
        with CLIENT.open(url, timeout=120) as response:
            self.assertIn(text, response.read().decode())

    def test_the_tarball_needs_no_other_package(self):
        dockerfile = (DEPLOY / "docker/Dockerfile").read_text().replace("\\\n", "")
        self.shell(re.search(r"^RUN --mount=\S+ (.*)", dockerfile, re.MULTILINE)[1])
        gateway = self.start(["nebis", *json.loads(re.search(r"^CMD (.*)", dockerfile, re.MULTILINE)[1])[:-2]], 10001)
        self.assert_protects(gateway, "image")
        self.assert_serves(gateway.admin, "<title>")
        self.stop(gateway)

        shutil.copytree(SOURCE / "examples/plugin", self.root / "plugin")
        run("cc", "-shared", "-fPIC", f"-I{self.root}/opt/nebis/include", "biz_seq_no.c", "-o", "biz_seq_no.so",
            cwd=self.root / "plugin")
        self.assertIn("configuration ok", self.shell("cd /plugin; nebis config check"))

    def test_the_jar_needs_only_a_java_runtime(self):
        jar = package("nebis-spring-boot-starter-*.jar")
        run("jlink", "--add-modules", "java.base", "--output", self.root / "java")
        run("javac", "-Xlint:all,-classfile", "-Werror", "-cp", jar, "-d", self.root / "classes",
            HERE / "OpenEngine.java")
        postgres = f"url=postgres://app:app-secret@{os.environ['NEBIS_TEST_POSTGRES']}/postgres"
        for sets in "", f"datasources.primary.{postgres} datasources.primary.create-schema=true":
            output = self.shell(f"/java/bin/java -cp /classes:/packages/{jar.name} OpenEngine {sets}")
            self.assertIn('"ready":true', output)
            self.assertIn("its full library", output)
        if "linux-x86_64" in platforms():
            zipfile.ZipFile(jar).extractall(self.root / "jar")
            portable = "-Dnebis.library.path=/jar/io/nebis/native/portable/linux-x86_64"
            self.assertIn('"ready":true', self.shell(
                f"/java/bin/java {portable} -cp /classes:/jar OpenEngine datasources.primary.driver=memory"))

    def test_the_program_installs_runs_upgrades_and_purges(self):
        self.shell("apt-get update; apt-get install -y --no-install-recommends /packages/nebis_*.deb systemd")
        self.assertEqual(self.shell("systemd-analyze verify --man=no nebis-gateway.service"), "")
        self.shell("systemd-analyze security --offline=yes --threshold=20 nebis-gateway.service")
        self.assertEqual(self.shell("systemctl is-enabled nebis-gateway || true"), "disabled\n")
        self.shell("test -s /usr/share/man/man1/nebis-records.1.gz; bash /usr/share/bash-completion/completions/nebis")
        unit = (self.root / "lib/systemd/system/nebis-gateway.service").read_text()
        command = [*shlex.split(re.search(r"^ExecStart=(.*)", unit, re.MULTILINE)[1]), "--demo"]
        user = int(self.shell("id -u nebis"))
        gateway = self.start(command, user)
        self.assert_protects(gateway, "first")
        self.assert_serves(gateway.admin, "<title>")

        self.shell("""systemctl enable nebis-gateway; echo '# edited' >>/etc/nebis/nebis.yaml
                      dpkg-deb -R /packages/nebis_*.deb /newer; sed -i 's/^Version: .*/&+1/' /newer/DEBIAN/control
                      dpkg-deb -Znone -b /newer /newer.deb; apt-get install -y /newer.deb
                      grep edited /etc/nebis/nebis.yaml; systemctl is-enabled nebis-gateway""")
        self.stop(gateway)
        self.shell("apt-get purge -y nebis; test ! -e /etc/nebis; test ! -e /usr/bin/nebis")
        self.assertEqual(list(self.root.glob("etc/systemd/system/*/nebis*")), [])
        self.shell("apt-get install -y --no-install-recommends /packages/nebis_*.deb")
        self.assertTrue(self.replayed(self.start(command, user), "first"))

    def test_the_development_files_build_c_and_cpp_programs(self):
        for example in "c", "tutorial":
            shutil.copytree(SOURCE / "examples" / example, self.root / example)
        self.shell("apt-get update; apt-get install -y --no-install-recommends /packages/libnebis*.deb "
                   "gcc libc6-dev pkgconf; cd /c; cc main.c $(pkg-config --cflags --libs nebis); ./a.out")
        recommended = run("dpkg-deb", "-f", package("libnebis-dev_*.deb"), "Recommends").replace(",", "").strip()
        shutil.copy(SOURCE / "tools/toolchain", self.root / "opt")
        shutil.copy(shutil.which("micromamba"), self.root / "usr/local/bin")
        shutil.copytree("/usr/local/share/ca-certificates", self.root / "usr/local/share/ca-certificates")
        self.shell(f"apt-get install -y --no-install-recommends {recommended} make; "
                   "HOME=/opt MAMBA_SSL_VERIFY=/etc/ssl/certs/ca-certificates.crt /opt/toolchain")
        output = self.shell("cd /tutorial; cmake -B build; make -C build charge; : >nebis.yaml; build/charge")
        self.assertEqual((output.count("charging"), output.count("receipt")), (1, 2))


class Lintian(unittest.TestCase):
    def test_reports_no_error(self):
        debs = sorted(PACKAGES.glob("*.deb"))
        self.assertEqual(len(debs), 3)
        print(run("lintian", "--fail-on", "error", *debs))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
