# SPDX-License-Identifier: Apache-2.0
"""Presents Zig as an ordinary compiler for one target."""
import shlex
from pathlib import Path

from .downloads import ZIG_VERSION, zig_folder
from .steps import CACHE, cached, fingerprint, run
from .targets import Target

# `char` is unsigned on ARM Linux. With -fsigned-char, keys and hashes are computed as on every other target.
FLAGS = ("-Os", "-g0", "-fPIC", "-fsigned-char", "-fvisibility=hidden", "-ffunction-sections", "-fdata-sections")


def toolchain(target: Target) -> Path:
    """Returns a folder with the programs clang, clang++, ar and ranlib."""
    zig = str(zig_folder() / "zig")
    flags = ["-target", target.triple, *FLAGS]
    commands = {"clang": ["cc", *flags], "clang++": ["c++", *flags], "ar": ["ar"], "ranlib": ["ranlib"]}

    def write(folder: Path) -> None:
        cache = shlex.quote(str(CACHE / "zig-cache"))
        for name, arguments in commands.items():
            (folder / name).write_text(f"#!/bin/sh\nexport ZIG_GLOBAL_CACHE_DIR={cache} ZIG_LOCAL_CACHE_DIR={cache}\n"
                                       f'exec {shlex.join([zig, *arguments])} "$@"\n')
            (folder / name).chmod(0o755)

    return cached(f"{target.name}/toolchain-{fingerprint(ZIG_VERSION, commands)}",
                  f"{target.name}: setting up the compiler", write)


def cmake_options(target: Target) -> list[str]:
    tools = toolchain(target)
    kernel = ["-DCMAKE_SYSTEM_VERSION=22"] if target.system == "Darwin" else []  # that of macOS 13
    return ["-GNinja", f"-DCMAKE_SYSTEM_NAME={target.system}", f"-DCMAKE_SYSTEM_PROCESSOR={target.processor}", *kernel,
            f"-DCMAKE_AR={tools}/ar", f"-DCMAKE_RANLIB={tools}/ranlib", "-DCMAKE_BUILD_TYPE=None"]


def build_runtime(target: Target) -> None:
    """Zig builds the C and C++ runtimes during its first link, silently. This step does that with progress."""
    tools = toolchain(target)

    def link(folder: Path) -> None:
        (folder / "probe.cpp").write_text("void probe() { throw 0; }\n")
        run([tools / "clang++", "-shared", "-s", "probe.cpp", "-o", target.library], folder)

    cached(f"{target.name}/runtime-{fingerprint(tools.name)}", f"{target.name}: building the C++ runtime", link)
