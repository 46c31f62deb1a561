# SPDX-License-Identifier: Apache-2.0
"""Collects the licences of everything that is linked into a portable library."""
from pathlib import Path

from .downloads import ZIG_VERSION, source_folder, source_version, zig_folder
from .libraries import boost_root

IN_SOURCE_PACKAGES = {"openssl": "LICENSE.txt", "zlib": "LICENSE", "libzip": "LICENSE", "expat": "expat/COPYING",
                      "utfcpp": "LICENSE", "yaml-cpp": "LICENSE", "prometheus-cpp": "LICENSE"}
# Zig's own runtime (compiler-rt and parts of the C library) includes code from musl on every target.
IN_ZIG = {"zig": "LICENSE", "libcxx": "lib/libcxx/LICENSE.TXT", "libcxxabi": "lib/libcxxabi/LICENSE.TXT",
          "libunwind": "lib/libunwind/LICENSE.TXT", "musl": "lib/libc/musl/COPYRIGHT",
          "mingw-w64": "lib/libc/mingw/COPYING"}
# These have their licence in the comments at the start of a source file.
IN_ZIG_SOURCES = {"winpthreads": "lib/libc/include/any-windows-any/pthread.h", "gdtoa": "lib/libc/mingw/gdtoa/gdtoa.c",
                  "glibc-nonshared": "lib/libc/glibc/sysdeps/pthread/pthread_atfork.c"}


def write_licences(folder: Path) -> None:
    """Writes NAME.txt for each part. Its first line has the name and version."""
    def write(name: str, version: str, text: str) -> None:
        (folder / f"{name}.txt").write_text(f"{name} {version}\n\n{text}")

    folder.mkdir(parents=True, exist_ok=True)
    for name, file in IN_SOURCE_PACKAGES.items():
        write(name, source_version(name), (source_folder(name) / file).read_text())
    for name, file in IN_ZIG.items():
        write(name, f"from Zig {ZIG_VERSION}", (zig_folder() / file).read_text())
    for name, file in IN_ZIG_SOURCES.items():
        write(name, f"from Zig {ZIG_VERSION}", (zig_folder() / file).read_text().partition("\n#")[0])
    # Debian's file also lists each of Boost's thousands of sources.
    paragraphs = (boost_root() / "share/doc/libboost1.81-dev/copyright").read_text().split("\n\n")
    write("boost", "1.81", next(text for text in paragraphs if text.startswith("License: BSL-1.0")) + "\n")
