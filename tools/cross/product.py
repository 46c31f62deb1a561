# SPDX-License-Identifier: Apache-2.0
"""Builds the portable library and its test programs with the project's own CMake files."""
import os
import shutil
import subprocess
from pathlib import Path

from .libraries import build_libraries
from .steps import ROOT, BuildError, run
from .targets import Target
from .toolchain import build_runtime, cmake_options, toolchain


def configure(target: Target, work: Path, prefixes: list[Path]) -> None:
    variables = {
        "CMAKE_CXX_COMPILER": toolchain(target) / "clang++",
        "CMAKE_SHARED_LINKER_FLAGS": "-s",
        "CMAKE_EXE_LINKER_FLAGS": "-s -dynamic" if target.is_musl else "-s",
        # CMake's checks must not link: with their options, Zig would build a second runtime.
        "CMAKE_CXX_COMPILER_ID_FLAGS_ALWAYS": "-c",
        "CMAKE_TRY_COMPILE_TARGET_TYPE": "STATIC_LIBRARY",
        "CMAKE_BUILD_WITH_INSTALL_RPATH": "ON",
        "NEBIS_PORTABLE": "ON",
        "NEBIS_PORTABLE_PREFIXES": ";".join(map(str, prefixes)),
    }
    run(["cmake", "--fresh", *cmake_options(target), "-S", ROOT, "-B", work,
         *(f"-D{name}={value}" for name, value in variables.items())])


def build_product(target: Target, output: Path, jobs: int) -> Path:
    """Returns the folder with the library, platform_test and, except on Windows, c_example."""
    build_runtime(target)
    work = output / "work" / target.name
    configure(target, work, build_libraries(target, jobs))
    if subprocess.call(["ninja", "-C", work, f"-j{jobs}", "-k0", "platform_test"],
                       env=os.environ | {"NINJA_STATUS": f"{target.name}: [%f/%t] "}) != 0:
        raise BuildError(f"{target.name}: the build failed; the output above says why")
    folder = output / target.name
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    for name in (target.library, target.program("platform_test")):
        shutil.copy(work / "bin" / name, folder)
    if target.system != "Windows":  # the example calls poll()
        origin = "@loader_path" if target.system == "Darwin" else "$ORIGIN"
        run([toolchain(target) / "clang", "-s", "-dynamic", f"-I{ROOT}/bindings/c/include", ROOT / "examples/c/main.c",
             target.library, f"-Wl,-rpath,{origin}", "-o", "c_example"], folder)
    return folder
