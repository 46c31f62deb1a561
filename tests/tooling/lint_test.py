#!/usr/bin/env python3
"""The linters report a fault in a new file and skip an exempt one. They run on a small repository made here."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
PRESETS = """{"version": 6, "configurePresets": [{"name": "dev", "generator": "Ninja", "binaryDir": "build/dev",
    "cacheVariables": {"CMAKE_UNITY_BUILD": "ON", "CMAKE_EXPORT_COMPILE_COMMANDS": "ON"}}],
    "buildPresets": [{"name": "dev", "configurePreset": "dev"}]}"""


def faulty_cpp(name):
    return f"inline void {name}(int* pointer) {{ if (pointer) delete pointer; }}\n"


class Lint(unittest.TestCase):
    def repository(self, files):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        shutil.copytree(SOURCE / "tools/lint", self.root / "tools/lint")
        for name in (".clang-tidy", "ruff.toml"):
            shutil.copy(SOURCE / name, self.root)
        exempt = "".join(f"{name}\n" for name in files if "old" in name)
        for name, text in (files | {"tools/lint/exempt.txt": exempt, ".gitignore": "/build\n/tools\n"}).items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        subprocess.run(["git", "init", "--quiet"], cwd=self.root, check=True)

    def lint(self, check, *names, exits):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        run = subprocess.run([self.root / "tools/lint" / check, *names], cwd=self.root, env=environment, text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(run.returncode, exits, run.stdout)
        self.assertNotRegex(run.stdout, r"old(_test)?\.")
        return run.stdout

    def test_clang_tidy_checks_new_files_even_in_a_batch_with_exempt_ones(self):
        self.repository({
            "CMakePresets.json": PRESETS,
            "CMakeLists.txt": "cmake_minimum_required(VERSION 4.4)\nproject(Small CXX)\n"
                              "add_custom_target(generated_sources)\n"
                              "add_library(small tests/old_test.cpp tests/new_test.cpp tests/good_test.cpp)\n"
                              "add_library(alone alone.cpp)\nset_target_properties(alone PROPERTIES UNITY_BUILD OFF)\n",
            "alone.cpp": "int divide(int number) { int zero = 0; return number / zero; }\n",
            "tests/old.hpp": "#pragma once\n" + faulty_cpp("_A"),
            "tests/old_test.cpp": '#include "new.hpp"\n' + faulty_cpp("b"),
            "tests/new.hpp": faulty_cpp("c") + "#define _RESERVED 1\nextern int two__lines;\n",
            "tests/new_test.cpp": faulty_cpp("d"),
            "tests/good_test.cpp": '#include "old.hpp"\n',
            "tests/not_built.cpp": faulty_cpp("e"),
        })
        output = self.lint("tidy", exits=1)
        for name in ("new.hpp", "new_test.cpp", "not_built.cpp"):
            self.assertRegex(output, rf"{name}:1:.*readability-delete-null-pointer")
        self.assertRegex(output, r"alone.cpp:1:.*core.DivideZero")
        self.assertRegex(output, r"new.hpp:2:.*reserved-macro-identifier")
        self.assertRegex(output, r"new.hpp:3:.*reserved-identifier")
        self.lint("tidy", "tests/good_test.cpp", exits=0)
        (self.root / "tests/good_test.cpp").write_text(faulty_cpp("f"))
        self.lint("tidy", "tests/good_test.cpp", exits=1)

    def test_shellcheck_finds_scripts_by_suffix_and_by_first_line(self):
        self.repository({"old.sh": "rm $1\n", "sourced.sh": "rm $1\n", "program": "#!/usr/bin/env bash\nrm $1\n"})
        output = self.lint("shell", exits=1)
        self.assertIn("In sourced.sh line 1", output)
        self.assertIn("In program line 2", output)
        self.assertIn("not a file of this repository", self.lint("shell", "missing.sh", exits=1))

    def test_coverage_tables_name_existing_tests_and_cover_each_promise(self):
        coverage = """Not shown yet: 2.

| # | fault | shown by | gaps and stand-ins |
| - | - | - | - |
| 1 | A kill | [`Keys.AreStable`], `make torture` | |
| 2 | A stall | not shown yet | |

| a key runs again when | shown by |
| - | - |
| It dies. | `Keys.*` |

| # | shown by |
| - | - |
| 1 | `hold`: `Keys.*`<br>`ask`: `sim.seeds` |

| label | feature | folder | test |
| - | - | - | - |
| a | keys | `tests` | [keys](../tests/keys_test.cpp) |
"""
        self.repository({
            "Makefile": "torture:\n",
            "tests/CMakeLists.txt": "nebis_script_test(sim.seeds COMMAND true)\n",
            "tests/keys_test.cpp": "TEST(Keys, AreStable) {}\n",
            "docs/guarantees.md": "| entry point | a key runs again when |\n| - | - |\n| all | It [dies](a.md). |\n\n"
                                  "| # | failure | `hold` / `ask` |\n| - | - | - |\n| 1 | A kill | once |\n",
            "proof/coverage.md": coverage,
        })
        self.lint("coverage", exits=0)
        for right, wrong, error in (("AreStable", "AreGone", "'Keys.AreGone' is no file"),
                                    ("make torture", "make gone", "no target 'gone'"),
                                    ("not shown yet", "", "names no test"),
                                    ("yet: 2", "yet: 1", "exactly these faults: 2"),
                                    ("| 2 | A stall", "| 3 | A stall", "without a gap"),
                                    ("It dies.", "It hangs.", "needs a row for: It dies."),
                                    ("<br>`ask`: ", ", ", "no test is named for the mode ask"),
                                    ("`hold`: ", "hold, wait: ", "there is no mode wait"),
                                    ("`tests`", "`gone`", "the folder 'gone' does not exist"),
                                    ("| a | keys ", "| a ", "has 3 cells")):
            with self.subTest(wrong):
                (self.root / "proof/coverage.md").write_text(coverage.replace(right, wrong))
                self.assertIn(error, self.lint("coverage", exits=1))


if __name__ == "__main__":
    unittest.main()
