# SPDX-License-Identifier: Apache-2.0
"""Installs what runs another platform's programs on Linux x86-64: Wine, QEMU, musl or an old glibc, and a JVM."""
import getpass
import shutil
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from .steps import BuildError, cached, fingerprint, run
from .targets import GLIBC

ARM_PACKAGES = ("libc6", "libgcc-s1", "libstdc++6", "zlib1g", "musl", "openjdk-25-jre-headless")


@dataclass
class Runtime:
    launcher: list[str | Path]  # goes before a program of the platform
    java: list[str | Path] | None = None


def conda(platform: str, *packages: str) -> Path:
    def install(folder: Path) -> None:
        if not shutil.which("micromamba"):
            raise BuildError(f"micromamba must be on the PATH to install {', '.join(packages)} from conda-forge")
        run(["env", "CONDA_OVERRIDE_WIN=10", "micromamba", "create", "--quiet", "--yes", "--platform", platform,
             "--prefix", folder / "root", "--override-channels", "--channel", "conda-forge", *packages])

    title = f"Installing {', '.join(packages)} for {platform}"
    return cached(f"run/{platform}-{fingerprint(packages)}", title, install) / "root"


def unpack_arm(root: Path) -> None:
    mirrors = run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"]).split()
    if not mirrors:
        raise BuildError("apt knows no Debian mirror; run `apt-get update`")
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        (work / "lists/partial").mkdir(parents=True)
        (work / "sources.list").write_text(
            f"deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirrors[0]} trixie main\n")
        apt = ["apt-get", "-qq", f"-oDir::Etc::SourceList={work}/sources.list", "-oDir::Etc::SourceParts=-",
               f"-oDir::State::Lists={work}/lists", f"-oDir::Cache={work}", "-oDir::State::status=/dev/null",
               "-oAPT::Architecture=arm64", "-oAPT::Architectures=arm64", f"-oAPT::Sandbox::User={getpass.getuser()}"]
        run([*apt, "update"])
        run([*apt, "download", *ARM_PACKAGES], work)
        for package in work.glob("*.deb"):
            run(["dpkg-deb", "--extract", package, root])
    (root / "lib").symlink_to("usr/lib")
    for link in [path for path in root.rglob("*") if path.is_symlink() and path.readlink().is_absolute()]:
        target = root / link.readlink().relative_to("/")
        link.unlink()
        link.symlink_to(target)


def arm(with_java: bool) -> Runtime:
    root = cached(f"run/arm64-{fingerprint(ARM_PACKAGES)}", "Unpacking Debian's ARM packages", unpack_arm)
    # QEMU's default processor has pointer authentication and SVE, which are slow to emulate.
    qemu: list[str | Path] = ["qemu-aarch64", "-cpu", "cortex-a72", "-L", root]
    return Runtime(qemu, [*qemu, root / "usr/lib/jvm/java-25-openjdk-arm64/bin/java"] if with_java else None)


def windows() -> Runtime:
    def wine(prefix: Path) -> list[str | Path]:
        return ["env", f"WINEPREFIX={prefix}", "WINEDEBUG=-all", "WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=",
                "/usr/lib/wine/wine64"]

    launcher = wine(cached("run/wine", "Setting up Wine", lambda prefix: run([*wine(prefix), "wineboot", "--init"])))
    return Runtime(launcher, [*launcher, conda("win-64", "openjdk=25") / "Library/lib/jvm/bin/java.exe"])


def old_glibc() -> Runtime:
    """The oldest glibc that the portable library supports. The full library does not load on it."""
    root = conda("linux-64", f"sysroot_linux-64={GLIBC}", "openjdk=25")
    libraries = root / "x86_64-conda-linux-gnu/sysroot/lib64"
    loader = libraries / "ld-linux-x86-64.so.2"
    # The JVM finds its files through /proc/self/exe, so it cannot be an argument of the loader.
    java = root / "lib/jvm/bin/java-old-glibc"
    if not java.exists():
        run(["patchelf", "--set-interpreter", loader, "--output", java, java.with_name("java")])
    return Runtime([loader, "--library-path", libraries], ["env", f"LD_LIBRARY_PATH={libraries}:{root}/lib", java])


RUNTIMES: dict[str, Callable[[], Runtime]] = {
    "linux-x86_64": old_glibc,
    "linux-aarch64": lambda: arm(with_java=True),
    "linux-musl-x86_64": lambda: Runtime([]),
    "linux-musl-aarch64": lambda: arm(with_java=False),
    "windows-x86_64": windows,
}
