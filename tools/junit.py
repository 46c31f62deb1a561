# SPDX-License-Identifier: Apache-2.0
"""Finds a JUnit class by its name, and the command that compiles and runs it on the servers that it needs."""
import re
import subprocess
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[1]


def test_classes() -> dict[str, list[Path]]:
    """Returns the sources of each class. Several modules may have a class of the same name."""
    listing = subprocess.check_output(["git", "ls-files", "--cached", "--others", "--exclude-standard",
                                       "*/src/test/*Test.java", "*/src/test/*Test.kt"], cwd=ROOT, text=True)
    classes: dict[str, list[Path]] = {}
    for name in listing.splitlines():
        classes.setdefault(Path(name).stem, []).append(ROOT / name)
    return classes


def tags_of(source: Path) -> set[str]:
    """Returns the tags of the class and its methods, and those that it inherits within its package."""
    text = source.read_text()
    tags = set(re.findall(r'@Tag\("(\w+)"\)', text))
    parent = re.search(rf"class {source.stem}\s+extends (\w+)", text)
    if parent and source.with_stem(parent[1]).exists():
        tags |= tags_of(source.with_stem(parent[1]))
    return tags


def servers_for(names: set[str], tags: set[str], build: Path) -> list[str]:
    """Returns the servers of each run in tests/spring/CMakeLists.txt that selects this module and these tags."""
    servers: set[str] = set()
    for line in (build / "junit-runs.txt").read_text().splitlines():
        modules, expression, needed = line.split("\t")
        required = set(re.findall(r"(?<![!\w])\w+", expression))  # the expressions only have & and !
        if names & set(modules.split(";")) and required <= tags:
            servers.update(needed.split(";"))
    return sorted(servers)


def command(source: Path, build: Path) -> list[str | Path]:
    module = next(folder for folder in source.parents if (folder / "pom.xml").exists())
    artifact = f":{ElementTree.parse(module / 'pom.xml').findtext('{*}artifactId')}"
    servers = servers_for({module.name, artifact}, tags_of(source), build)
    package = re.findall(r"^package ([\w.]+)", source.read_text(), re.M)[0]
    return ["env", f"NEBIS_SERVERS_CACHE={build}/server-cache", "tools/servers", "run", "--strict", *servers, "--",
            "tools/maven", "--projects", artifact, "--also-make", "test", f"-Dtest={package}.{source.stem}",
            "-Dsurefire.failIfNoSpecifiedTests=false", f"-Dnebis.library.path={build}/lib/libnebis.so",
            f"-Dnebis.program={build}/bin/nebis"]
