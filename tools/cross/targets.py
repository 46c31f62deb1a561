# SPDX-License-Identifier: Apache-2.0
"""The platforms for which the portable library is built."""
from dataclasses import dataclass
from typing import Literal

GLIBC = "2.28"
MACOS = "13.0"


@dataclass(frozen=True)
class Target:
    name: str
    system: Literal["Linux", "Windows", "Darwin"]  # as CMake spells it
    triple: str  # as Zig spells it
    openssl: str  # the target of OpenSSL's Configure

    @property
    def processor(self) -> str:
        return self.triple.split("-")[0]

    @property
    def is_musl(self) -> bool:
        return self.triple.endswith("musl")

    @property
    def library(self) -> str:
        return {"Linux": "libnebis.so", "Windows": "nebis.dll", "Darwin": "libnebis.dylib"}[self.system]

    def program(self, name: str) -> str:
        return f"{name}.exe" if self.system == "Windows" else name


TARGETS = {target.name: target for target in (
    Target("linux-x86_64", "Linux", f"x86_64-linux-gnu.{GLIBC}", "linux-x86_64"),
    Target("linux-aarch64", "Linux", f"aarch64-linux-gnu.{GLIBC}", "linux-aarch64"),
    Target("linux-musl-x86_64", "Linux", "x86_64-linux-musl", "linux-x86_64"),
    Target("linux-musl-aarch64", "Linux", "aarch64-linux-musl", "linux-aarch64"),
    Target("windows-x86_64", "Windows", "x86_64-windows-gnu", "mingw64"),
    Target("macos-aarch64", "Darwin", f"aarch64-macos.{MACOS}", "darwin64-arm64"),
    Target("macos-x86_64", "Darwin", f"x86_64-macos.{MACOS}", "darwin64-x86_64"),
)}
