#!/usr/bin/env python3
"""An upgrade of a system header or of the compiler reaches every object that uses a precompiled header.

A small project uses Nebis's CMake files. It has its own system headers, which are almost empty, and its own ccache.
"""
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
HEADERS = re.findall(r"<([a-z_/.]+)>", (ROOT / "cmake/precompiled/CMakeLists.txt").read_text())
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(Nebis CXX)
include(cmake/NebisBuild.cmake)
foreach(library IN ITEMS Boost::json GTest::gmock GTest::gtest)
    add_library(${library} INTERFACE IMPORTED)
endforeach()
target_include_directories(Boost::json INTERFACE "${LIBRARIES}")
foreach(name IN ITEMS product tests)
    add_library(${name} STATIC ${name}.cpp)
    target_link_libraries(${name} PRIVATE nebis_flags)
endforeach()
set_property(GLOBAL PROPERTY NEBIS_GOOGLETEST_TESTS tests)
add_subdirectory(cmake/precompiled)
"""
PACKAGE_TIME = 1_600_000_000


def install(path, text, time=PACKAGE_TIME):
    """Writes a file as dpkg does: it has the time of its package, which is before that of any build."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    os.utime(path, (time, time))


class Clang(unittest.TestCase):
    compiler = "clang++-22"

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.system, self.libraries = self.folder / "system", self.folder / "libraries"
        for name in HEADERS:
            install((self.libraries if "/" in name else self.system) / name, "#include <bits/libc.h>\n")
        self.install_libc("libc-1")
        install(self.libraries / "boost/json.hpp", '#define BOOST "boost-1"\n')
        install(self.libraries / "gmock/gmock.h", '#define GMOCK "gmock-1"\n')
        self.install_compiler("compiler-1")
        self.project = self.clone("first")

    def install_libc(self, version, time=PACKAGE_TIME):
        install(self.system / "bits/libc.h", f'#ifndef LIBC\n#define LIBC "{version}"\n#endif\n', time)

    def install_compiler(self, version, time=PACKAGE_TIME):
        program = self.folder / self.compiler
        install(program, f"#!/bin/sh\nexec {shutil.which(self.compiler)} '-DCOMPILER=\"{version}\"' \"$@\"\n", time)
        program.chmod(0o755)

    def run_tool(self, *command):
        environment = {"PATH": os.environ["PATH"], "CCACHE_DIR": str(self.folder / "cache")}
        result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def clone(self, name, *options):
        project = self.folder / name
        shutil.copytree(ROOT / "cmake", project / "cmake")
        install(project / "CMakeLists.txt", PROJECT)
        install(project / "product.cpp", "#include <vector>\nconst char* product() { return LIBC BOOST COMPILER; }\n")
        install(project / "tests.cpp", "const char* tests() { return GMOCK; }\n")
        self.run_tool("cmake", "-GNinja", "-S", project, "-B", project / "build", f"-DLIBRARIES={self.libraries}",
                      f"-DCMAKE_CXX_COMPILER={self.folder / self.compiler}", "-DNEBIS_WERROR=ON",
                      f"-DCMAKE_CXX_FLAGS=-nostdinc++ -isystem {self.system}", *options)
        return project

    def build(self, *versions):
        """Checks that the objects have these versions, and returns how many headers were precompiled."""
        output = self.run_tool("cmake", "--build", self.project / "build")
        objects = b"".join(path.read_bytes() for path in self.project.glob("build/lib/*.a"))
        for version in versions:
            self.assertTrue(version.encode() in objects, f"no object has {version}:\n{output}")
        return len(re.findall(r"Building .*cmake_pch", output))

    def assert_upgrades_arrive(self):
        self.assertEqual(self.build("libc-1", "boost-1", "gmock-1", "compiler-1"), 2)
        self.assertEqual(self.build(), 0)
        self.install_libc("libc-1", PACKAGE_TIME + 1)
        self.assertEqual(self.build("libc-1"), 2)
        self.install_libc("libc-2", PACKAGE_TIME + 1)
        self.assertEqual(self.build("libc-2"), 2)
        install(self.libraries / "boost/json.hpp", "#include <boost/new.hpp>\n")
        for version in "boost-2", "boost-3":
            install(self.libraries / "boost/new.hpp", f'#define BOOST "{version}"\n')
            self.assertEqual(self.build(version), 2)
        install(self.libraries / "gmock/gmock.h", '#define GMOCK "gmock-2"\n')
        self.assertEqual(self.build("gmock-2"), 1)
        self.install_compiler("compiler-2", PACKAGE_TIME + 1)
        self.assertEqual(self.build("compiler-2"), 2)
        self.assertEqual(self.build(), 0)

    def test_upgrades_with_ccache(self):
        self.assert_upgrades_arrive()

    def test_upgrades_without_ccache(self):
        self.project = self.clone("second", "-DNEBIS_CCACHE=OFF")
        self.assert_upgrades_arrive()

    def test_a_clone_shares_the_objects_only_while_the_headers_have_the_same_content(self):
        self.build()
        self.install_libc("libc-1", PACKAGE_TIME + 1)
        self.project = self.clone("second")
        self.run_tool("ccache", "--zero-stats")
        self.build("libc-1")
        self.assertIn("\ncache_miss\t0\n", self.run_tool("ccache", "--print-stats"))
        self.install_libc("libc-2")
        self.project = self.clone("third")
        self.build("libc-2")


class Gcc(Clang):
    compiler = "g++"


if __name__ == "__main__":
    unittest.main()
