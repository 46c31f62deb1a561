#!/usr/bin/env python3
"""A source of the portable library must not need one that the library leaves out.

A linker reports that only in `make install-spring` and `make test-platforms`. This finds it from the #include lines.
"""
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FOLDERS = ("src", "adapters/http", "adapters/messaging", "drivers/starter", "bindings/c")
# Portable sources use only what these headers define themselves.
SELF_CONTAINED = {"src/config/reference_page.hpp", "adapters/http/dispatcher.hpp"}
SETTING = re.search(r'set\(NEBIS_BEYOND_C_API\n(.*?")\)\n', (ROOT / "cmake/NebisSources.cmake").read_text(), re.S)[1]
LEFT_OUT = re.compile("|".join(re.findall(r'"(.+)"', SETTING)))


def name_of(file):
    return str(file.relative_to(ROOT))


def is_left_out(source):
    return source.exists() and LEFT_OUT.match(name_of(source))


def headers_of(source):
    for name in re.findall(r'#include "(.+\.hpp)"', source.read_text()):
        yield from (folder / name for folder in (source.parent, ROOT / "adapters", *(ROOT / one for one in FOLDERS)))


class PortableSources(unittest.TestCase):
    def test_need_no_source_that_is_left_out(self):
        needs = {(name_of(source), name_of(header))
                 for folder in FOLDERS for source in (ROOT / folder).rglob("*.cpp") if not is_left_out(source)
                 for header in headers_of(source) if is_left_out(header.with_suffix(".cpp"))}
        self.assertEqual(sorted(need for need in needs if need[1] not in SELF_CONTAINED), [],
                         "change NEBIS_BEYOND_C_API, so that it leaves out both sources or neither")
        self.assertEqual({header for _, header in needs}, SELF_CONTAINED)


if __name__ == "__main__":
    unittest.main()
