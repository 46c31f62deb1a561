#!/usr/bin/env python3
"""Which groups an edit makes stale, and when a pass is recorded."""
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
ADAPTERS = {"brokers", "protocols", "coordinators", "gateway", "receipts", "spring", "spring-brokers"}
PASS_ALL = ("import groups\nfiles = groups.snapshot()\n"
            "for group in groups.read_groups().values(): group.record_pass(group.fingerprint(files), 90)")


class Clone(unittest.TestCase):
    """A new repository with some files of this one, and an empty cache folder."""

    def clone(self, *paths):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = folder / "clone"
        self.environment = {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
                            "XDG_CACHE_HOME": str(folder / "cache")}
        for name in subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard",
                                             *paths], cwd=SOURCE, text=True).split("\0"):
            if (SOURCE / name).is_file():
                (self.root / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(SOURCE / name, self.root / name)
        self.call("git", "init", "--quiet")

    def call(self, *command, exits=0, folder="."):
        result = subprocess.run(command, cwd=self.root / folder, env=self.environment, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, check=False, start_new_session=True)
        self.assertEqual(result.returncode, exits, result.stdout)
        return result.stdout

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def stale(self):
        return {line.split()[0] for line in self.call("make", "-s", "stale").splitlines() if line.endswith(" min")}


class TheRealTable(Clone):
    def setUp(self):
        self.clone()
        self.call("python3", "-c", PASS_ALL, folder="tools")

    def stale_after_edit(self, name):
        original = (self.root / name).read_text()
        self.write(name, original + "\n")
        stale = self.stale()
        self.write(name, original)
        self.assertEqual(self.call("make", "-s", "stale"), "", "the earlier passes count again")
        self.assertFalse((self.root / "build").exists())
        return stale

    def test_an_edit_in_the_dashboard_makes_only_its_groups_stale(self):
        # The Spring tutorial settles a request on the page.
        self.assertEqual(self.stale_after_edit("dashboard/src/i18n/en.ts"), {"dashboard", "spring-tutorial"})

    def test_an_edit_in_the_request_path_makes_the_adapters_stale(self):
        stale = self.stale_after_edit("src/runtime/call/call.cpp")
        self.assertLessEqual(ADAPTERS | {"gate", "tsan", "tidy-engine"}, stale)
        self.assertEqual(stale & {"tools", "tidy-drivers", "long"}, set())

    def test_an_edit_in_one_adapter_spares_the_others(self):
        self.assertEqual(self.stale_after_edit("adapters/kafka/CMakeLists.txt") & (ADAPTERS | {"gate"}), {"brokers"})

    def test_markdown_counts_only_for_the_groups_that_read_it(self):
        self.assertEqual(self.stale_after_edit("src/README.md"), {"documents"})
        self.assertEqual(self.stale_after_edit("docs/spring/tutorial.md"), {"documents", "spring-tutorial"})

    def test_the_lint_names_a_file_without_a_group_and_an_input_without_a_file(self):
        self.call("tools/lint/inputs")
        self.write("drivers/stores/abacus/store.cpp", "")
        self.write("src/abacus/beads.cpp", "")
        shutil.rmtree(self.root / "adapters/coap")
        output = self.call("tools/lint/inputs", exits=1)
        for expected in "drivers/stores/abacus/store.cpp is", "src/abacus/beads.cpp is", "input adapters/coap of":
            self.assertIn(expected, output)


class Runs(Clone):
    """Each group of a small project has one test, which is the shell script in its folder."""

    GROUPS = ("gate", "second", "third", "long")

    def setUp(self):
        self.clone("tools", "cmake/NebisGroups.cmake", "CMakePresets.json", "Makefile", ".gitignore")
        self.write("tests/groups.cmake",
                   "".join(f"nebis_group({name} MINUTES 2 FOLDERS {name})\n" for name in self.GROUPS))
        project = "cmake_minimum_required(VERSION 4.4)\nproject(Small NONE)\nenable_testing()\n"
        for name in self.GROUPS:
            self.write(f"{name}/test", "")
            project += (f"add_custom_target(group_{name}_tests)\nadd_custom_target(test-{name}.one)\n"
                        f'add_test(NAME {name}.one COMMAND sh -c "echo {name} >>build/ran && . {name}/test"'
                        f" WORKING_DIRECTORY {self.root})\n"
                        f'set_tests_properties({name}.one PROPERTIES LABELS "{name};group-{name};test-{name}.one")\n')
        self.write("CMakeLists.txt", project)
        self.call("cmake", "--preset", "dev")
        self.write("build/dev/test-names.txt", "second.one\n")
        self.write("build/dev/bin/nebis-find-secrets", '#!/bin/sh\n! grep app-secret "$1"\n')
        (self.root / "build/dev/bin/nebis-find-secrets").chmod(0o755)

    def ran(self, *arguments, exits=0):
        self.write("build/ran", "")
        self.output = self.call("tools/run-tests", *arguments, exits=exits)
        return (self.root / "build/ran").read_text().split()

    def test_only_stale_groups_run(self):
        self.assertRegex(self.call("make", "-s", "stale"), r"(?s)second +2.0 min.*about 6 min")
        self.assertEqual(self.ran("--stale"), ["gate", "second", "third"])
        self.assertEqual(self.ran("--stale"), [])
        self.write("third/new", "")
        self.assertEqual(self.ran("--stale"), ["third"])
        (self.root / "third/new").rename(self.root / "third/renamed")
        self.assertEqual(self.stale(), {"third"})

    def test_a_named_group_always_runs(self):
        for arguments, expected in ((), "gate"), ((), "gate"), (("--group", "long"), "long"):
            self.assertEqual(self.ran(*arguments), [expected])
        self.assertEqual(self.stale(), {"second", "third"})

    def test_a_failure_stops_no_other_group_and_is_not_retried(self):
        self.write("second/test", "false")
        self.assertEqual(self.ran("--stale", exits=1), ["gate", "second", "third"])
        self.assertIn("second FAILED; `make test GROUP=second`", self.output.partition("All results")[2])
        self.assertEqual(self.stale(), {"second"})

    def test_a_failure_cancels_the_pass_with_the_same_inputs(self):
        self.write("second/test", "test ! -e build/unlucky")
        self.ran("--stale")
        self.write("build/unlucky", "")
        self.ran("--group", "second", exits=1)
        self.assertEqual(self.stale(), {"second"})

    def test_a_kill_keeps_the_earlier_passes(self):
        self.write("second/test", "kill -KILL -$(cut -d ' ' -f 6 /proc/$$/stat)")  # the leader of its session
        self.ran("--stale", exits=-signal.SIGKILL)
        self.assertEqual(self.stale(), {"second", "third"})

    def test_a_secret_in_the_output_fails_the_group(self):
        self.write("gate/test", "echo app-secret")
        self.ran(exits=1)
        self.assertIn("gate", self.stale())

    def test_a_partial_run_or_an_edit_during_the_run_records_nothing(self):
        self.assertEqual(self.ran("--", "-R", "one"), ["gate"])
        self.assertEqual(self.ran("--only", "second.one"), ["second"])
        self.write("third/test", "touch third/edit")
        self.ran("--group", "third")
        (self.root / "third/edit").unlink()
        self.assertEqual(self.stale(), {"gate", "second", "third"})

    def test_a_wrong_name_gets_the_right_ones(self):
        self.ran("--group", "secnod", exits=1)
        self.assertIn("one of: gate second third", self.output)
        self.ran("--only", "secnod.one", exits=1)
        self.assertIn("Similar names: second.one", self.output)


if __name__ == "__main__":
    unittest.main()
