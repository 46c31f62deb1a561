#!/usr/bin/env python3
"""What the README's targets demand of a system, and how they compile."""
import json
import os
import platform
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]


class Configure(unittest.TestCase):
    def setUp(self):
        self.build = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def configure(self, target, hidden=(), exits=0, options=(), cxx=""):
        """Runs the target's own CMake command, in another folder and without the hidden packages."""
        recipe = subprocess.check_output(["env", "-u", "MAKEFLAGS", "-u", "ARGS", "-u", "PRESET", "make", "-n", target],
                                         cwd=ROOT, text=True)
        command = shlex.split(re.search(r"^cmake [^>\n]*", recipe, re.M)[0])
        command += ["-B", self.build, *options, *(f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in hidden)]
        result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False,
                                env=os.environ | {"CXX": cxx})
        self.assertEqual(result.returncode, exits, result.stderr)
        return result.stderr

    def commands(self):
        """Returns the command that compiles each source of a batch."""
        entries = json.loads((self.build / "compile_commands.json").read_text())
        return {name.removeprefix(f"{ROOT}/"): entry["command"] for entry in entries if "/Unity/" in entry["file"]
                for name in re.findall(r'#include "(.+)"', Path(entry["file"]).read_text())}

    def test_the_demo_needs_no_libpq_and_compiles_as_the_tests_do(self):
        self.configure("run", hidden=["PostgreSQL", "GTest"])
        demo = self.commands()
        self.configure("test", options=["--fresh"])
        tested = self.commands()
        for source in ("src/runtime/call/call.cpp", "src/config/load.cpp", "src/admin/actions.cpp",
                       "adapters/http/server.cpp", "dashboard/site/api.cpp", "gateway/gateway.cpp"):
            self.assertEqual(demo[source], tested[source])

    def test_warnings_are_errors_and_make_lint_changes_no_command(self) -> None:
        self.configure("test-all")
        before = self.commands()
        self.assertIn("/g++ ", before["gateway/gateway.cpp"])
        self.assertEqual(" -Werror " in before["gateway/gateway.cpp"], platform.machine() == "x86_64",
                         "cmake/NebisBuild.cmake must name the compiler of CI")
        self.configure("lint")
        self.assertEqual(self.commands(), before)

    def test_the_warnings_of_another_compiler_are_no_errors(self) -> None:
        self.configure("run", options=["-DCMAKE_CXX_COMPILER=clang++-22"])
        self.assertNotIn("-Werror", self.commands()["gateway/gateway.cpp"])

    def test_cxx_replaces_the_compiler_of_a_preset(self):
        for target, cxx, expected in (("run", "", "g++"), ("run", "clang++-22", "clang++-22"), ("install", "", "g++"),
                                      ("install", "clang++-22", "clang++-22")):
            self.configure(target, options=["--fresh"], cxx=cxx)
            self.assertIn(f"/{expected} ", self.commands()["gateway/gateway.cpp"], (target, cxx))

    def test_another_cxx_configures_afresh(self):
        def is_fresh(*variables):
            recipe = subprocess.check_output(["make", "-n", "-f", ROOT / "Makefile", "test", *variables], text=True,
                                             cwd=self.build, env={"PATH": os.environ["PATH"]}, stderr=subprocess.PIPE)
            return "--fresh" in recipe

        self.configure("test", options=["-B", self.build / "build/dev"], cxx="g++")
        self.assertEqual([is_fresh("CXX=g++"), is_fresh("CXX=clang++"), is_fresh()], [False, True, True])

    def test_make_test_finds_the_objects_of_make_run_in_ccache(self):
        cache = os.environ | {"CCACHE_DIR": str(self.build / "cache")}
        for target in ("run", "test"):
            # ccache goes by paths relative to the sources, so these folders lie beside the real ones.
            folder = self.enterContext(tempfile.TemporaryDirectory(dir=ROOT / "build"))
            self.configure(target, options=["-B", folder])
            subprocess.run(["cmake", "--build", folder, "--target", "nebis_protocol"], env=cache, check=True)
        statistics = dict(line.split() for line in
                          subprocess.check_output(["ccache", "--print-stats"], env=cache, text=True).splitlines())
        hits = int(statistics["direct_cache_hit"]) + int(statistics["preprocessed_cache_hit"])
        self.assertGreater(hits, 0)
        self.assertEqual(hits, int(statistics["cache_miss"]))

    def test_one_error_names_every_missing_package(self):
        errors = self.configure("test", hidden=["Boost", "PostgreSQL", "rapidcheck", "yaml-cpp"], exits=1)
        self.assertEqual(errors.count("CMake Error"), 1)
        for package in ("libboost-json-dev", "libpq-dev", "librapidcheck-dev", "libyaml-cpp-dev"):
            self.assertIn(package, errors)

    def test_the_starter_compiles_a_part_of_the_installation(self):
        self.configure("install-spring", hidden=["CLI11", "GTest"])
        starter = self.commands()
        self.configure("install")
        whole = self.commands()
        self.assertEqual(starter.items() - whole.items(), set())
        self.assertLessEqual({"src/admin/key_explainer.cpp", "adapters/http/server.cpp"}, whole.keys() - starter.keys())

    def test_the_second_installation_runs_the_same_commands_after_ccache_has_arrived(self):
        def compilations():
            commands = subprocess.check_output(["ninja", "-C", self.build, "-t", "commands", "nebis_c"], text=True)
            return {command for command in commands.splitlines() if " -c " in command}

        self.configure("install-spring")
        starter = compilations()
        ccache = self.build / "arrived/ccache"
        ccache.parent.mkdir()
        ccache.touch(0o755)
        with mock.patch.dict(os.environ, PATH=f"{ccache.parent}:{os.environ['PATH']}"):
            self.configure("install")
        self.assertGreater(len(starter), 20)
        self.assertEqual(starter - compilations(), set())

    def test_the_launcher_works_without_ccache(self):
        output = subprocess.check_output([ROOT / "cmake/compiler_launcher", "/bin/echo", "a  b"], text=True,
                                         env={"PATH": str(self.build)})
        self.assertEqual(output, "a  b\n")

    def test_only_the_request_path_is_fully_optimized(self):
        self.configure("install")
        commands = self.commands()
        for source, level in {"src/runtime/call/call.cpp": "3", "src/runtime/maintenance/scheduler.cpp": "2",
                              "src/config/load.cpp": "1"}.items():
            self.assertEqual(re.findall(r" -O(\d)", commands[source])[-1], level, source)
            self.assertEqual("inline-unit-growth" in commands[source], level == "3", source)


if __name__ == "__main__":
    unittest.main()
