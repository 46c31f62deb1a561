#!/usr/bin/env python3
"""Checks the help of `nebis`, and that docs/reference/cli.md matches it. NEBIS_UPDATE_GOLDEN=1 rewrites the page.

usage: cli_test.py PATH_TO_NEBIS
"""
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

NEBIS = sys.argv[1]
PAGE = Path(__file__).resolve().parents[2] / "docs/reference/cli.md"
INTRODUCTION = """# The `nebis` command

<!-- Generated from `nebis --help` by tests/golden/cli_test.py; edit apps/nebis/ instead. -->

`nebis` reads the same [configuration](configuration.md) as your service. It prints results to stdout and messages to
stderr. This page describes each option once, and `--help` shows all those of a command.

| flag | meaning |
| --- | --- |
| `--config FILE` | the configuration of a gateway, a C++ service or a Spring Boot service |
| `--data FILE` | a gateway's SQLite file |
| neither | `nebis.yaml` in this folder, or else `nebis.db`; `nebis gateway` needs an explicit `--config` |
| `--set a.b=c` | overrides one setting |
| `-o json`, `--json` | prints the result as JSON; not for `config show`, which prints YAML |

| exit code | meaning |
| --- | --- |
| 0 | done |
| 1 | failed |
| 2 | invalid command line |
| 3 | `migrate up` is needed |
| 4 | refused: an operator must decide or repair something first |
| 5 | invalid configuration, or missing privileges |
| 6 | the store is unavailable or busy; retry later |
"""


def nebis(*arguments):
    return subprocess.run([NEBIS, *arguments], capture_output=True, text=True, check=False)


def subcommands(text):
    return re.findall(r"^  (\w+) ", text.partition("\nSubcommands:\n")[2].split("\n\n")[0], re.MULTILINE)


def without_known_options(text, known):
    """Returns the help without the options that an earlier command describes in the same words, and their names."""
    names = []

    def keep_if_new(option):
        words = " ".join(option[0].split())
        if words not in known:
            known.add(words)
            return option[0]
        if option[1] != "--help":
            names.append(f"`{option[1]}`")
        return ""
    rest = re.sub(r"^  (?:-\w,)?(--[\w-]+).*\n(?: {3,}.*\n)*", keep_if_new, text, flags=re.MULTILINE)
    return re.sub(r"^[\w ]+:\n(?! )", "", rest, flags=re.MULTILINE), names


def sections(known, *path):
    text = nebis(*path, "--help").stdout
    shown, names = without_known_options(re.sub(r" +\n", "\n", text), known)
    shown = re.sub(r"\n{3,}", "\n\n", shown).strip()
    yield f"\n## {' '.join(['nebis', *path])}\n\n```text\n{shown}\n```\n"
    if names:
        yield f"\nAlso, as above: {', '.join(names)}.\n"
    for name in subcommands(text):
        yield from sections(known, *path, name)


class CommandLine(unittest.TestCase):
    def test_reference_page_is_current(self):
        page = INTRODUCTION + "".join(sections(set()))
        if os.environ.get("NEBIS_UPDATE_GOLDEN"):
            PAGE.write_text(page)
        self.assertEqual(PAGE.read_text(), page)

    def test_help_fits_one_screen(self):
        text = nebis("--help").stdout
        self.assertLessEqual(len(text.splitlines()), 24)
        self.assertLessEqual(max(map(len, text.splitlines())), 80)
        self.assertEqual(subcommands(text), ["init", "gateway", "dashboard", "conformance", "records", "parked",
                                             "stats", "key", "lint", "config", "doctor", "drain", "migrate", "copy",
                                             "backup", "erase", "reseal", "selftest", "split", "v1", "completion"])

    def test_a_missing_subcommand_gets_the_list(self):
        for path in [], ["records"], ["migrate"]:
            result, text = nebis(*path), nebis(*path, "--help").stdout
            self.assertEqual((result.returncode, result.stdout, result.stderr), (2, "", text))
            self.assertEqual(nebis("help", *path).stdout, text)

    def test_mistyped_subcommand_gets_a_suggestion(self):
        for typed, meant in [("migarte up", "migrate"), ("Doctor", "doctor"), ("self-test", "selftest"),
                             ("mig", "migrate"), ("migrate stauts --json", "migrate status"),
                             ("status", "migrate status"), ("docter --help", "doctor")]:
            with self.subTest(typed):
                result = nebis(*typed.split())
                self.assertEqual(result.returncode, 2)
                self.assertIn(f"Did you mean `nebis {meant}`?", result.stderr)

    def test_unrelated_word_points_to_the_help(self):
        result = nebis("\x1b[31mxyzzy" + "x" * 1000)
        self.assertEqual(result.returncode, 2)
        self.assertIn("`nebis --help`", result.stderr)
        self.assertNotIn("\x1b", result.stderr)
        self.assertLess(len(result.stderr), 200)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
