#!/usr/bin/env python3
"""tools/deps on a mock Debian machine."""
import json
import os
import pty
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[1]
MOCKED = ("apt-get", "apt-cache", "dpkg-query", "dpkg-deb", "sudo", "update-rc.d", "invoke-rc.d", "systemctl",
          "pg_ctlcluster")
TOOLCHAIN = {"g++": "16.2.0", "cmake": "cmake version 4.4.4", "node": "v26.1.0", "python3": "Python 3.15.1",
             "javac": "javac 25", "mvn": "Apache Maven 3.10.3", "go": "go version go1.27.5 linux/amd64"}


class Deps(unittest.TestCase):
    def machine(self, *installed, upgraded=(), install_fails=False, boosts=("1.74", "1.81"), postgres=15, lacks=()):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("bin", "usr/sbin", "running", "clone/tools"):
            (self.root / folder).mkdir(parents=True)
        shutil.copy(SOURCE / "tools/deps", self.root / "clone/tools")
        mock = self.root / "bin/mock"
        mock.write_text(f"#!{sys.executable} -IS\n" + (HERE / "mock_debian.py").read_text())
        mock.chmod(0o755)
        for name in MOCKED:
            (self.root / "bin" / name).symlink_to(mock)
        for name, version in TOOLCHAIN.items():
            self.program(name, version)
        state = {"installed": installed, "upgraded": upgraded, "install_fails": install_fails, "boosts": boosts,
                 "postgres": postgres, "lacks": lacks}
        (self.root / "lists").touch()
        (self.root / "state.json").write_text(json.dumps(state))

    def deps(self, *arguments, exits=0, typed=None, **variables):
        stdin = subprocess.DEVNULL
        if typed is not None:
            keyboard, stdin = pty.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, stdin)
            os.write(keyboard, typed.encode())
        (self.root / "calls.log").write_text("")
        run = subprocess.run([self.root / "clone/tools/deps", *arguments], stdin=stdin, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True, check=False,
                             env={"PATH": f"{self.root}/bin:/usr/bin:/bin", "NEBIS_DEPS_ROOT": str(self.root),
                                  **variables})
        self.assertEqual(run.returncode, exits, run.stdout)
        return run.stdout

    def installed(self):
        return set(json.loads((self.root / "state.json").read_text())["installed"])

    def calls(self):
        return (self.root / "calls.log").read_text()

    def active_services(self):
        patterns = ("running/*", "etc/rc2.d/S*", "etc/systemd/system/*.wants/*")
        return sorted(path.name for pattern in patterns for path in self.root.glob(pattern))

    def test_run_and_install_get_only_libraries_and_build_tools(self):
        for group, cache in (("run", {"ccache"}), ("install", set())):
            self.machine()
            self.deps(group)
            self.assertLessEqual({"zlib1g-dev", "libboost-json1.81-dev", "libsqlite3-dev"}, self.installed())
            self.assertEqual({name for name in self.installed() if not name.endswith("-dev")},
                             {"ninja-build", "make", *cache})
            self.assertEqual("libgtest-dev" in self.installed(), group == "install")

    def test_one_error_names_the_old_tools_of_a_group_and_nothing_is_installed(self):
        self.machine()
        self.program("node", "v22.1.0")
        self.program("mvn", "Apache Maven 3.9.16")
        self.program("javac")
        node = "node 26 or newer (found: 22.1.0)"
        for group, expected in (("run", [node]), ("spring", [node, "javac 25 or newer (found: none)",
                                                             "mvn 3.10 or newer (found: 3.9.16)"])):
            self.assertEqual(re.findall(r"^    (.+)", self.deps(group, exits=1), re.M), expected)
        self.assertEqual(self.installed(), set())

    def test_a_compiler_of_the_user_replaces_gcc(self):
        self.machine()
        self.program("g++", "12.2.0")
        self.assertIn("g++ 16 or newer", self.deps("test", exits=1))
        self.deps("test", CXX="g++-16")
        self.assertIn("libsqlite3-dev", self.installed())

    def test_a_system_without_clang_builds_with_gcc_and_cannot_lint(self):
        self.machine(lacks=["clang-22"])
        (self.root / "lists").unlink()
        self.deps("test")
        self.assertIn("libsqlite3-dev", self.installed())
        self.assertEqual(self.deps("test"), "")
        self.assertIn("cannot install", self.deps("lint", exits=1))

    def test_make_targets_ask_for_their_own_group(self):
        environment = {"PATH": os.environ["PATH"]}
        for target, group in (("run", "run"), ("install", "install"), ("test", "test"), ("bench-gateway", "bench"),
                              ("package", "package"), ("lint", "lint"), ("test-all", "test-all"),
                              ("test GROUP=sql", "test-all"), ("test-long", "test-all portable")):
            commands = subprocess.check_output(["make", "-n", *target.split()], cwd=SOURCE, text=True, env=environment)
            self.assertEqual(re.findall(r"^tools/deps.*", commands, re.M),
                             [f"tools/deps {one}" for one in group.split()])

    def test_the_bench_group_adds_the_proxies(self):
        self.machine()
        self.deps("bench")
        self.assertLessEqual({"haproxy", "nginx-light", "wrk", "postgresql-15"}, self.installed())

    def test_the_test_group_has_the_databases_and_no_other_toolchain_or_server(self):
        self.machine()
        self.deps("test")
        self.assertLessEqual({"postgresql-15", "mariadb-server", "redis-server", "libgmock-dev", "libhiredis-dev"},
                             self.installed())
        unwanted = re.compile("jdk|java|maven|rabbitmq|kafka|amqp|golang|chromium|clang|npm|grpc|protobuf|coap|"
                              "nginx|etcd")
        self.assertEqual(list(filter(unwanted.search, self.installed())), [])

    def test_the_test_all_group_includes_the_test_and_lint_groups(self):
        self.machine()
        self.deps("test-all")
        for group in ("install", "spring", "test", "lint"):
            self.assertEqual(self.deps(group), "")

    def test_the_test_all_group_installs_servers_and_leaves_none_enabled_or_running(self):
        self.machine()
        self.deps("test-all")
        self.assertLessEqual({"mariadb-server", "pgbouncer", "clang-22", "shellcheck"}, self.installed())
        self.assertEqual(self.active_services(), [])
        self.assertEqual((self.root / "etc/postgresql/15/main/start.conf").read_text(), "# a comment\nmanual\n")
        self.assertFalse((self.root / "usr/sbin/policy-rc.d").exists())
        self.assertRegex(self.calls(), "apt-get .* install -y --no-remove ")

    def test_a_second_run_does_nothing(self):
        self.machine()
        self.deps("run")
        self.assertEqual(self.deps("run"), "")
        self.assertNotIn("apt-get", self.calls())

    def test_services_that_the_machines_own_policy_started_are_stopped(self):
        for systemd in (False, True):
            self.machine()
            if systemd:
                (self.root / "run/systemd/system").mkdir(parents=True)
            policy = self.root / "usr/sbin/policy-rc.d"
            policy.write_text("#!/bin/sh\nexit 0\n")
            policy.chmod(0o755)
            self.deps("test-all")
            self.assertEqual(self.active_services(), [])
            self.assertEqual(policy.read_text(), "#!/bin/sh\nexit 0\n")

    def test_a_service_of_the_user_stays_enabled_even_if_its_package_is_upgraded(self):
        self.machine("redis-server", upgraded=["redis-server"])
        (self.root / "running/redis-server").touch()
        wants = self.root / "etc/systemd/system/multi-user.target.wants"
        wants.mkdir(parents=True)
        (wants / "redis-server.service").symlink_to("/lib/systemd/system/redis-server.service")
        self.deps("test-all")
        self.assertEqual(self.active_services(), ["redis-server", "redis-server.service"])

    def test_a_failed_installation_leaves_no_service_and_no_policy(self):
        self.machine(install_fails=True)
        self.assertIn("could not install", self.deps("test-all", exits=1))
        self.assertEqual(self.active_services(), [])
        self.assertFalse((self.root / "usr/sbin/policy-rc.d").exists())

    def test_another_boost_and_another_curl_stay_installed(self):
        own = {"libboost-all-dev", "libboost1.74-dev", "libcurl4-gnutls-dev"}
        self.machine(*own)
        output = self.deps("run")
        self.assertIn("conflicts with your libboost1.74-dev", output)
        self.assertIn("conflicts with your libcurl4-gnutls-dev", output)
        self.assertLessEqual(own | {"libboost-json1.81.0", "libprometheus-cpp-core1.0"}, self.installed())
        for package in ("libboost1.81-dev", "libboost-json1.81-dev", "prometheus-cpp-dev"):
            self.assertTrue((self.root / "clone/build/deps" / package).exists(), package)
        self.assertEqual(self.deps("run"), "")

    def test_any_other_conflict_is_explained_and_changes_nothing(self):
        self.machine("libmysqlclient-dev")
        self.assertRegex(self.deps("install", exits=1), r"would remove these packages of yours:\s+libmysqlclient-dev")
        self.assertEqual(self.installed(), {"libmysqlclient-dev"})

    def test_on_a_terminal_it_shows_the_list_and_asks(self):
        self.machine()
        for refusal in ("n\n", "\n"):
            self.assertRegex(self.deps("run", typed=refusal, exits=1), r"(?s)libsqlite3-dev.*Continue\?")
            self.assertNotIn("apt-get", self.calls())
        self.deps("run", typed="y\n")
        self.assertIn("libsqlite3-dev", self.installed())

    def program(self, name, output=""):
        (self.root / "bin" / name).write_text(f"#!/bin/sh\necho {output}\n")
        (self.root / "bin" / name).chmod(0o755)

    def test_a_target_gets_only_what_it_uses(self):
        for group, unused in (("run", "pq|mariadb|redis|zookeeper|gtest"), ("spring", "npm|gtest|kafka|cli11")):
            self.machine()
            self.deps(group)
            self.assertEqual([name for name in self.installed() if re.search(unused, name)], [])

    def test_a_newer_system_gets_its_own_versions_even_without_package_lists(self):
        self.machine(boosts=("1.83", "1.81", "1.88"), postgres=17)
        (self.root / "lists").unlink()
        self.deps("test")
        self.assertEqual({name for name in self.installed() if "boost" in name},
                         {"libboost1.83-dev", "libboost-json1.83-dev"})
        self.assertIn("manual", (self.root / "etc/postgresql/17/main/start.conf").read_text())

    def test_installed_versions_are_used_if_they_are_new_enough(self):
        self.machine("libboost1.88-dev", "postgresql-16", boosts=("1.83", "1.88"))
        self.deps("test")
        self.assertEqual({name for name in self.installed() if re.search("boost|postgres|jdk", name)},
                         {"libboost1.88-dev", "libboost-json1.88-dev", "postgresql-16"})

    def test_macos_is_sent_to_a_container(self):
        self.machine()
        self.program("uname", "Darwin")
        self.assertRegex(self.deps("run", exits=1), "(?s)needs Linux.*docker run")
        self.assertEqual(self.calls(), "")

    def test_an_old_release_is_sent_to_a_container_unless_the_user_provides_the_libraries(self):
        self.machine()
        (self.root / "etc").mkdir()
        (self.root / "etc/os-release").write_text('PRETTY_NAME="Ubuntu 22.04.5 LTS"\nID=ubuntu\nVERSION_ID="22.04"\n')
        self.assertRegex(self.deps("run", exits=1), "(?s)Ubuntu 22.04.*docker run.*NEBIS_SKIP_DEPS=1")
        self.assertEqual(self.calls(), "")
        self.assertEqual(self.deps("run", NEBIS_SKIP_DEPS="1"), "")

    def test_any_system_with_only_an_old_boost_is_sent_to_a_container(self):
        self.machine(boosts=("1.74",))
        self.assertRegex(self.deps("run", exits=1), "(?s)no such Boost.*docker run")
        self.assertNotRegex(self.calls(), "update|install")

    def test_without_apt_it_only_checks_that_cmake_can_run(self):
        self.machine()
        programs = self.root / "bin"
        (programs / "apt-get").unlink()
        for name in ("bash", "dirname", "uname", "sort"):
            (programs / name).symlink_to(shutil.which(name))
        (programs / "node").unlink()
        self.program("cmake", "cmake version 3.25.1")
        self.assertRegex(self.deps("run", exits=1, PATH=programs), r"PATH:\s+cmake 4.4 .*\s+ninja 1 .*\sInstall")
        self.program("ninja", "1.11.1")
        self.program("cmake", "cmake version 4.10.0")
        self.assertEqual(self.deps("run", PATH=programs), "")

    def test_an_unknown_group_is_refused(self):
        self.machine()
        self.assertIn("usage", self.deps("everything", exits=2))


if __name__ == "__main__":
    unittest.main()
