#!/usr/bin/env python3
"""Builds the manual's programs with exactly the manual's commands.

Usage: recipes_test.py BUILD_FOLDER [unittest arguments]

The commands and CMake lines are read from the pages. Only their placeholders and folders are replaced. An installation
of BUILD_FOLDER stands in for `make install`.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
FIND_PACKAGE = "find_package(Nebis CONFIG REQUIRED)"


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```$", (ROOT / page).read_text(), re.M | re.S)


def install_recipe(method):
    """Returns the code in the row of this method on the install page."""
    row = re.search(rf"^\| {method} \|(.*)\|$", (ROOT / "docs/install.md").read_text(), re.M)[1]
    return re.findall(r"`([^`]+)`", row)


class Recipe(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="nebis-recipe-")))
        self.environment = os.environ | {"CMAKE_BUILD_PARALLEL_LEVEL": str(os.cpu_count()),
                                         "CMAKE_PREFIX_PATH": str(ROOT / "build/deps/usr")}
        self.project = blocks("docs/cpp/guide.md", "cmake")[0]
        self.write("charge.cpp", blocks("docs/cpp/guide.md", "cpp")[0])
        self.write("nebis.yaml", blocks("docs/cpp/guide.md", "yaml")[0])

    def write(self, name, text):
        (self.folder / name).write_text(text)

    def shell(self, script):
        run = subprocess.run(["bash", "-ec", script], cwd=self.folder, env=self.environment, text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(run.returncode, 0, run.stdout[-8000:])
        return run.stdout

    def assert_charges_once(self, program):
        output = self.shell(program)
        self.assertEqual((output.count("charging"), output.count("receipt for order 7")), (1, 2), output)

    def build_with(self, lines):
        """Builds the tutorial's project, with these lines in place of find_package."""
        self.assertIn(FIND_PACKAGE, self.project)
        self.write("CMakeLists.txt", self.project.replace(FIND_PACKAGE, "\n".join(lines)))
        self.shell(next(block for block in blocks("docs/cpp/guide.md", "sh") if block.startswith("cmake -S")))
        self.assert_charges_once("build/charge")

    def build_example(self, name, lines=(FIND_PACKAGE,), options=""):
        project = shutil.copytree(ROOT / "examples" / name, self.folder / name) / "CMakeLists.txt"
        project.write_text(project.read_text().replace(FIND_PACKAGE, "\n".join(lines)))
        self.shell(f"cmake -S {name} -B out -DDrogon_DIR='{ROOT}/cmake/trixie' {options} && "
                   f"cmake --build out --target {name}_orders")

    def assert_drogon_example_runs(self):
        self.assertIn("doubled=0 lost=0", self.shell(f"'{ROOT}/examples/drogon/run' out/drogon_orders --kills 2"))


class WithPrefix(Recipe):
    def setUp(self):
        super().setUp()
        self.prefix = self.folder / "prefix"
        self.shell(f"cmake --install '{BUILD}' --prefix '{self.prefix}'")


class InstalledExamples(WithPrefix):
    def test_drogon(self):
        self.build_example("drogon", options=f"-DCMAKE_PREFIX_PATH='{self.prefix}'")
        self.assert_drogon_example_runs()

    def test_httplib(self):
        self.build_example("httplib", options=f"-DCMAKE_PREFIX_PATH='{self.prefix}'")
        self.shell(f"'{ROOT}/tools/servers' run --strict postgres -- "
                   f"'{ROOT}/examples/httplib/check' out/httplib_orders")


class Installed(WithPrefix):
    def test_another_boost_stops_the_build_with_both_versions(self):
        (self.folder / "boost").mkdir()
        self.write("boost/version.hpp", '#define BOOST_VERSION 107400\n#define BOOST_LIB_VERSION "1_74"\n')
        self.write("BoostConfig.cmake", "")
        self.write("BoostConfigVersion.cmake", "set(PACKAGE_VERSION 1.74.0)")
        self.write("CMakeLists.txt", self.project.replace(FIND_PACKAGE, f"find_package(Boost CONFIG)\n{FIND_PACKAGE}"))
        self.write("small.cpp", "#include <nebis/error.hpp>\n")
        compiler = "g++ -std=c++20 -fsyntax-only -I. -Iprefix/include small.cpp"
        for command in compiler, f"cmake -S . -B out -DBoost_DIR=$PWD -DCMAKE_PREFIX_PATH='{self.prefix}'":
            output = " ".join(self.shell(f"! {command}").split())
            self.assertRegex(output, r"built with Boost 1.\d+, but .* Boost 1.74. Use the same Boost")
        self.shell(f"{compiler} -DNEBIS_NO_BOOST_CHECK")

    def test_a_project_with_an_old_minimum_finds_the_package(self):
        self.write("CMakeLists.txt", f"cmake_minimum_required(VERSION 3.5)\nproject(old CXX)\n{FIND_PACKAGE}")
        self.shell(f"cmake -S . -B out -DCMAKE_PREFIX_PATH='{self.prefix}'")

    def test_cmake_package(self):
        self.environment["CMAKE_PREFIX_PATH"] += f":{self.prefix}"
        self.build_with(install_recipe("CMake package")[:1])

    def test_pkg_config(self):
        self.environment["PKG_CONFIG_PATH"] = str(next(self.prefix.rglob("pkgconfig")))
        shutil.move(self.folder / "charge.cpp", self.folder / "main.cpp")
        self.shell(install_recipe("pkg-config")[0])
        self.assert_charges_once("./a.out")

    def test_pkg_config_with_only_sqlite(self):
        self.environment["PKG_CONFIG_PATH"] = str(next(self.prefix.rglob("pkgconfig")))
        self.shell("g++ -std=c++20 -c charge.cpp $(pkg-config --cflags nebis-sqlite)")
        link = "g++ charge.o -Wl,--no-as-needed $(pkg-config --libs {})".format
        self.shell(link("nebis-sqlite"))
        self.assert_charges_once("./a.out")
        self.assertNotRegex(self.shell("ldd a.out"), "lib(pq|mariadb|zookeeper|curl)")

        self.write("nebis.yaml", "nebis: {idempotent: {datasources: {primary: {driver: sqlit}}}}")
        self.assertIn("available drivers: sqlite)", self.shell("! ./a.out"))
        self.write("nebis.yaml", "nebis: {idempotent: {brokers: {}, plugins: {}, lock: {driver: redis}}}")
        self.assertRegex(self.shell("! ./a.out"), "link Nebis::messaging .*Nebis::plugins .*Nebis::redis ")

        # Nothing listens on this port, so a driver that is linked fails to connect.
        self.write("nebis.yaml", "nebis: {idempotent: {datasources: {primary: {driver: postgres, "
                                 "address: '127.0.0.1:1', user: app, database: app}}}}")
        self.assertIn("link Nebis::postgres (nebis-postgres in pkg-config)", self.shell("! ./a.out"))
        for packages in ("nebis-sqlite nebis-postgres", "nebis-sqlite nebis-starter", "nebis-starter nebis-sqlite"):
            self.shell(link(packages))
            self.assertRegex(self.shell("! ./a.out"), "(?i)connect", packages)

    def test_cmake_package_with_only_sqlite(self):
        self.environment["CMAKE_PREFIX_PATH"] += f":{self.prefix}"
        self.project = self.project.replace("Nebis::starter", "Nebis::sqlite")
        self.build_with(["set(CMAKE_DISABLE_FIND_PACKAGE_PostgreSQL ON)",
                         "find_package(Nebis CONFIG REQUIRED COMPONENTS sqlite)"])
        self.assertNotRegex(self.shell("ldd build/charge"), "lib(pq|mariadb|zookeeper|curl)")

    def test_c_compiler(self):
        shutil.copy(ROOT / "examples/c/main.c", self.folder)
        command = blocks("bindings/c/README.md", "sh")[0].splitlines()[1]
        self.shell(command.replace("/opt/nebis", str(self.prefix)))
        self.shell(f"'{ROOT}/examples/expect' '{ROOT}/examples/c' \"$PWD/a.out\"")


class DefaultTarget(Recipe):
    """What a project that takes Nebis in would build. Nothing is compiled."""

    def libraries_built(self, component, options=""):
        fetch = "\n".join(install_recipe("FetchContent"))
        fetch = fetch.replace("GIT_REPOSITORY <url> GIT_TAG <commit>", f'SOURCE_DIR "{ROOT}"')
        self.write("CMakeLists.txt", self.project.replace(FIND_PACKAGE, fetch).replace("::starter", f"::{component}"))
        commands = self.shell(f"cmake -S . -B build -G Ninja {options} >/dev/null && ninja -C build -t commands")
        return set(re.findall(r"libnebis_(\w+)\.a", commands)), commands

    def test_only_what_the_program_links_is_built(self):
        libraries, commands = self.libraries_built("sqlite")
        self.assertEqual(libraries, {"core", "store_sqlite", "lock_local", "linked_drivers"})
        self.assertNotRegex(commands, r"-o \S*/(adapters|drivers/(starter|coordinators|stores/postgres))/")

    def test_the_starter_builds_no_adapter_with_a_client_library(self):
        libraries, _ = self.libraries_built("starter")
        self.assertEqual({name for name in libraries if name.startswith("transport")}, {"transport_messaging"})

    def test_a_project_that_installs_nebis_builds_all_of_it(self):
        libraries, _ = self.libraries_built("sqlite", "-DNEBIS_INSTALL=ON")
        self.assertLessEqual({"starter", "transport_http", "transport_kafka"}, libraries)


class FromSource(Recipe):
    """These build the last commit, not the working tree."""

    def fetch_content(self):
        commit = self.shell(f"git -C '{ROOT}' rev-parse HEAD").strip()
        return [line.replace("<url>", f"file://{ROOT}").replace("<commit>", commit)
                for line in install_recipe("FetchContent")]

    def test_fetch_content(self):
        self.build_with(self.fetch_content())

    def test_drogon_example(self):
        self.build_example("drogon", self.fetch_content())
        self.assert_drogon_example_runs()

    def test_subdirectory(self):
        self.shell(f"git clone --quiet '{ROOT}' nebis")
        self.build_with(install_recipe("subdirectory"))


if __name__ == "__main__":
    unittest.main()
