# SPDX-License-Identifier: Apache-2.0
"""Builds the parts of third-party libraries that the portable library links. Each gets include/ and lib/."""
import shutil
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

from .downloads import source_folder, source_version
from .steps import ROOT, BuildError, cached, fingerprint, run
from .targets import Target
from .toolchain import cmake_options, toolchain

# Nebis needs digests, HMAC, AES-GCM and random bytes. "bulk" also turns off configuration files and loadable modules.
# "atexit" would free OpenSSL's state while an engine's threads may still run.
OPENSSL_WITHOUT = ("bulk", "atexit", "sock", "stdio", "legacy", "err", "autoerrinit", "scrypt", "rfc3779",
                   "secure-memory", "makedepend")
LIBZIP_WITHOUT = ("BUILD_SHARED_LIBS", "BUILD_TOOLS", "BUILD_REGRESS", "BUILD_EXAMPLES", "BUILD_DOC", "ENABLE_BZIP2",
                  "ENABLE_LZMA", "ENABLE_COMMONCRYPTO", "ENABLE_GNUTLS", "ENABLE_MBEDTLS", "ENABLE_OPENSSL",
                  "ENABLE_WINDOWS_CRYPTO")


@dataclass(frozen=True)
class Recipe:
    """A library that needs no configure step. Paths start at the source package."""
    package: str
    include: str
    sources: tuple[str, ...]  # glob patterns
    flags: tuple[str, ...] = ()
    generated_headers: dict[str, str] = field(default_factory=dict)


def recipes(target: Target) -> list[Recipe]:
    entropy = {"Linux": ("-DHAVE_GETRANDOM",), "Darwin": ("-DHAVE_ARC4RANDOM_BUF",), "Windows": ()}[target.system]
    return [
        # Without the definition, zlib takes macOS for the classic Mac OS, which had no fdopen.
        Recipe("zlib", ".", ("adler32.c", "crc32.c", "deflate.c", "inffast.c", "inflate.c", "inftrees.c", "trees.c",
                             "zutil.c"), ("-Dfdopen=fdopen",)),
        # The features are those of Debian's build, so that the same documents are accepted.
        Recipe("expat", "expat/lib", ("expat/lib/xmlparse.c", "expat/lib/xmlrole.c", "expat/lib/xmltok.c"),
               ("-DBYTEORDER=1234", "-DXML_DTD", "-DXML_GE=1", "-DXML_NS", "-DXML_CONTEXT_BYTES=1024", *entropy),
               {"expat_config.h": ""}),
        Recipe("utfcpp", "source", ()),
        Recipe("yaml-cpp", "include", ("src/*.cpp",), ("-std=c++14", "-include", "cstdint")),
        Recipe("prometheus-cpp", "core/include", ("core/src/serializer.cc", "core/src/text_serializer.cc"),
               ("-std=c++14",), {"prometheus/detail/core_export.h": "#define PROMETHEUS_CPP_CORE_EXPORT\n"}),
    ]


def copy_headers(source: Path, prefix: Path) -> None:
    for header in source.rglob("*.h"):
        copy = prefix / "include" / header.relative_to(source)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(header, copy)


def archive(tools: Path, name: str, files: list[Path], flags: tuple[str, ...], prefix: Path) -> None:
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        compiler = tools / "clang"
        if files[0].suffix != ".c":  # one batch, because reading the C++ headers is most of the work
            (work / "batch.cpp").write_text("".join(f'#include "{file}"\n' for file in files))
            compiler, files = tools / "clang++", [work / "batch.cpp"]
        for file in files:
            run([compiler, "-w", "-DNDEBUG", *flags, f"-I{prefix}/include", "-c", file, "-o", f"{file.stem}.o"], work)
        (prefix / "lib").mkdir()
        run([tools / "ar", "rcs", prefix / f"lib/lib{name}.a", *sorted(work.glob("*.o"))])


def build_recipe(target: Target, recipe: Recipe) -> Path:
    tools, source = toolchain(target), source_folder(recipe.package)

    def build(prefix: Path) -> None:
        copy_headers(source / recipe.include, prefix)
        for name, text in recipe.generated_headers.items():
            (prefix / "include" / name).write_text(text)
        if files := [file for pattern in recipe.sources for file in sorted(source.glob(pattern))]:
            archive(tools, recipe.package, files, recipe.flags, prefix)

    return cached(f"{target.name}/{recipe.package}-{fingerprint(tools.name, recipe, source_version(recipe.package))}",
                  f"{target.name}: building {recipe.package}", build)


def boost_root() -> Path:
    for root in (ROOT / "build/deps/usr", Path("/usr")):
        if (root / "include/boost/json/src.hpp").exists():
            return root
    raise BuildError("Boost's headers are missing; run `tools/deps portable`")


def build_boost(target: Target) -> Path:
    tools, headers = toolchain(target), boost_root() / "include/boost"

    def build(prefix: Path) -> None:
        (prefix / "include").mkdir()
        (prefix / "include/boost").symlink_to(headers)  # the rest of /usr/include is for this machine only
        archive(tools, "boost_json", [headers / "json/src.hpp"], ("-std=c++23",), prefix)

    return cached(f"{target.name}/boost-{fingerprint(tools.name, headers, (headers / 'version.hpp').read_text())}",
                  f"{target.name}: building Boost.JSON", build)


def build_openssl(target: Target, jobs: int) -> Path:
    tools, source = toolchain(target), source_folder("openssl")
    options = [target.openssl, *(f"no-{feature}" for feature in OPENSSL_WITHOUT)]
    if target.system == "Darwin":  # assembly is used only where `make test-platforms` can run it
        options.append("no-asm")

    def build(prefix: Path) -> None:
        with tempfile.TemporaryDirectory() as folder:
            work = Path(folder)
            (work / "tools").symlink_to(tools)  # the compiler's path is compiled in
            run(["perl", source / "Configure", *options, "CC=tools/clang", "AR=tools/ar", "RANLIB=tools/ranlib",
                 "CFLAGS=-w"], work)
            for goal in ("build_generated", "libcrypto.a"):
                run(["make", "--silent", f"-j{jobs}", "RANLIB=tools/ranlib", goal], work)
            copy_headers(source / "include", prefix)
            copy_headers(work / "include", prefix)
            (prefix / "lib").mkdir()
            shutil.copy(work / "libcrypto.a", prefix / "lib")

    return cached(f"{target.name}/openssl-{fingerprint(tools.name, options, source_version('openssl'))}",
                  f"{target.name}: building libcrypto", build)


def build_libzip(target: Target, zlib: Path, jobs: int) -> Path:
    tools, source = toolchain(target), source_folder("libzip")
    options = [*cmake_options(target), *(f"-D{feature}=OFF" for feature in LIBZIP_WITHOUT),
               f"-DCMAKE_C_COMPILER={tools}/clang", "-DCMAKE_POLICY_VERSION_MINIMUM=3.10", "-DCMAKE_INSTALL_LIBDIR=lib",
               "-DCMAKE_C_FLAGS=-w -Wno-incompatible-function-pointer-types",  # in its code for files on Windows
               f"-DZLIB_INCLUDE_DIR={zlib}/include", f"-DZLIB_LIBRARY={zlib}/lib/libzlib.a"]

    def build(prefix: Path) -> None:
        with tempfile.TemporaryDirectory() as work:
            run(["cmake", "-S", source, "-B", work, f"-DCMAKE_INSTALL_PREFIX={prefix}", *options])
            run(["ninja", "-C", work, f"-j{jobs}", "install"])

    return cached(f"{target.name}/libzip-{fingerprint(options, source_version('libzip'))}",
                  f"{target.name}: building libzip", build)


def build_libraries(target: Target, jobs: int) -> list[Path]:
    built = {recipe.package: build_recipe(target, recipe) for recipe in recipes(target)}
    return [*built.values(), build_libzip(target, built["zlib"], jobs), build_boost(target),
            build_openssl(target, jobs)]
