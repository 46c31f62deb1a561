# SPDX-License-Identifier: Apache-2.0
"""Checks that a library needs only its operating system, and exports exactly the C API."""
import re
from pathlib import Path

from .steps import ROOT, BuildError, run
from .targets import GLIBC, Target

SYSTEM_LIBRARIES = {
    "Linux": r"lib(c|m|dl|rt|pthread)\.so(\.\d)?|ld-linux-.*",
    "Windows": r"(?i)(api-ms-win-crt-.*|kernel32|advapi32|bcrypt|ntdll|user32)\.dll",
    "Darwin": r"/usr/lib/libSystem\.B\.dylib",
}
# Zig's Mach-O linker also exports two symbols of its own, libc++'s replaceable operators new and delete, and the
# classes that Boost declares visible.
MACOS_RUNTIME_EXPORTS = r"_mh_dylib_header|__dso_handle|_Z(nw|na|dl|da)\w+|_Z[A-Z]+5boost\w+"


def imports_of(target: Target, library: Path) -> list[str]:
    listing = run(["llvm-readobj-22", "--needed-libs", library]).partition("NeededLibraries [")[2]
    return sorted(set(listing.partition("]")[0].split()) - {f"@rpath/{target.library}"})


def exports_of(target: Target, library: Path) -> set[str]:
    if target.system == "Windows":
        return set(re.findall(r"Name: (\S+)", run(["llvm-readobj-22", "--coff-exports", library])))
    if target.system == "Darwin":
        names = re.findall(r"(?m)^0x\w+ +_(\S+)", run(["llvm-objdump-22", "--macho", "--exports-trie", library]))
        return {name for name in names if not re.fullmatch(MACOS_RUNTIME_EXPORTS, name)}
    return set(re.findall(r"(?m)^\w+ [^A] ([^@\s]+)", run(["llvm-nm-22", "--dynamic", "--defined-only", library])))


def expected_exports() -> set[str]:
    return set(re.findall(r"(nebis_\w+);", (ROOT / "bindings/c/exports.map").read_text()))


def newer_glibc_symbols(library: Path) -> set[str]:
    symbols = re.findall(r"(\w+@GLIBC_2\.(\d+))", run(["llvm-nm-22", "--dynamic", "--undefined-only", library]))
    return {symbol for symbol, minor in symbols if int(minor) > int(GLIBC.split(".")[1])}


def check_library(target: Target, library: Path) -> None:
    exported, expected = exports_of(target, library), expected_exports()
    problems = {
        "needs libraries that the system may lack":
            {name for name in imports_of(target, library) if not re.fullmatch(SYSTEM_LIBRARIES[target.system], name)},
        f"needs a glibc newer than {GLIBC}": newer_glibc_symbols(library) if target.system == "Linux" else set(),
        "does not export": expected - exported,
        "exports private symbols": exported - expected,
    }
    lines = [f"{library} {problem}: {', '.join(sorted(names))}" for problem, names in problems.items() if names]
    if lines:
        raise BuildError("\n".join(lines))
