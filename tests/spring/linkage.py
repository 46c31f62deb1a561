# SPDX-License-Identifier: Apache-2.0
"""Finds the classes, methods and fields that the starter uses, and that a version of Spring Boot lacks.

The starter is compiled against one version. With another, the JVM reports a missing method only when it is called.
"""
import contextlib
import functools
import io
import os
import re
import shutil
import subprocess
import zipfile
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
UTF8, LONG, DOUBLE, CLASS, METHOD_HANDLE = 1, 5, 6, 7, 15
MEMBER_TAGS = (9, 10, 11)
ONE_INDEX_TAGS = (CLASS, 8, 16, 19, 20)
# The versions that an application on Spring Boot 3 would choose, by a pattern for the artifact.
UNMANAGED_BY_BOOT_3 = {"jspecify": "1.0.0", "protobuf-java": "4.37.1", "grpc-(?:api|stub)": "1.86.0",
                       "spring-grpc-core": "0.12.0", r"tools.jackson.core</groupId>\s*<artifactId>[\w-]+": "3.1.10"}


class ClassFile(NamedTuple):
    parents: list[str]
    members: set[tuple[str, str]]  # name and descriptor
    used_classes: list[str]
    used_members: list[tuple[str, str, str]]  # class, name and descriptor


def parse(content: bytes) -> ClassFile:
    """Reads the format of chapter 4 of the JVM specification."""
    stream = io.BytesIO(content[8:])

    def number(size=2):
        return int.from_bytes(stream.read(size), "big")

    size = number()
    pool: list = [(0,)]
    while len(pool) < size:
        tag = number(1)
        if tag == UTF8:
            pool.append((tag, stream.read(number()).decode(errors="replace")))
        elif tag in (LONG, DOUBLE):
            pool += [(tag, number(8)), (0,)]
        elif tag == METHOD_HANDLE:
            pool.append((tag, number(3)))
        else:
            pool.append((tag, number()) if tag in ONE_INDEX_TAGS else (tag, number(), number()))

    def texts(index):
        return [pool[part][1] for part in pool[index][1:]]

    stream.read(4)
    parents = [name for index in [number(), *(number() for _ in range(number()))] if index
               for name in texts(index)]
    members = set()
    for _section in "fields", "methods":
        for _member in range(number()):
            stream.read(2)
            members.add((pool[number()][1], pool[number()][1]))
            for _attribute in range(number()):
                stream.read(2)
                stream.read(number(4))
    return ClassFile(parents, members, [pool[entry[1]][1] for entry in pool if entry[0] == CLASS],
                     [(*texts(entry[1]), *texts(entry[2])) for entry in pool if entry[0] in MEMBER_TAGS])


def libraries(boot_version: str, folder: Path, rocketmq_version: str) -> list[str]:
    """Returns the jars of the starter's dependencies, in the versions that this Boot selects. It has no RocketMQ."""
    declared = re.findall(r"<dependency>.*?</dependency>", (ROOT / "bindings/java/starter/pom.xml").read_text(), re.S)
    dependencies = "".join(one for one in declared if "<scope>test</scope>" not in one)
    if boot_version.startswith("3."):
        dependencies = re.sub(r"(?s)<dependency>(?:(?!</dependency>).)*spring-boot-sql.*?</dependency>", "",
                              dependencies)
        for artifact, version in UNMANAGED_BY_BOOT_3.items():
            dependencies = re.sub(rf"({artifact}</artifactId>)", rf"\1<version>{version}</version>", dependencies)
    properties = dict(re.findall(r"<([\w.-]+\.version)>([^<]+)<", (ROOT / "bindings/java/pom.xml").read_text()))
    dependencies = re.sub(r"\$\{([^}]+)}", lambda name: properties.get(name[1], name[0]), dependencies)
    dependencies = re.sub(r"(rocketmq-spring-boot</artifactId>\s*<version>)[^<]+", rf"\g<1>{rocketmq_version}",
                          dependencies)
    (folder / "pom.xml").write_text(f"""<project><modelVersion>4.0.0</modelVersion>
        <parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId>
          <version>{boot_version}</version><relativePath/></parent>
        <artifactId>linkage</artifactId><dependencies>{dependencies}</dependencies></project>""")
    subprocess.run([ROOT / "tools/maven", "-f", folder / "pom.xml", f"-Dmdep.outputFile={folder / boot_version}",
                    "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath"], check=True)
    return (folder / boot_version).read_text().split(os.pathsep)


def private_fields(starter: Path, boot_version: str, rocketmq_version: str, folder: Path) -> list[str]:
    """Returns the private names of other libraries that the starter uses. Fails if these versions lack one."""
    check = ROOT / "bindings/java/starter/src/test/java/io/nebis/spring/listener/FieldCheck.java"
    path = os.pathsep.join([str(folder), str(starter), *libraries(boot_version, folder, rocketmq_version)])
    subprocess.run(["javac", "-proc:none", "-cp", path, "-d", folder, check], check=True)
    return subprocess.check_output(["java", "-cp", path, "io.nebis.spring.listener.FieldCheck"], text=True).split()


def jdk_classes(folder: Path) -> dict[str, Path]:
    """Returns the JDK's class files by their names. Spring's classes inherit methods from them."""
    home = Path(shutil.which("javac")).resolve().parents[1]
    subprocess.run([home / "bin/jimage", "extract", "--dir", folder, "--include", "regex:/[^/]+/javax?/.*",
                    home / "lib/modules"], check=True)
    return {"/".join(path.relative_to(folder).with_suffix("").parts[1:]): path for path in folder.rglob("*.class")}


def missing_references(own_jars: list[Path], boot_version: str, rocketmq_version: str, folder: Path) -> set[str]:
    """Returns names such as `HandlerMethod` and `HandlerMethod.getBean`."""
    with contextlib.ExitStack() as stack:
        jars = [stack.enter_context(zipfile.ZipFile(path))
                for path in [*libraries(boot_version, folder, rocketmq_version), *own_jars]]
        homes = {name.removesuffix(".class"): jar for jar in jars for name in jar.namelist() if name.endswith(".class")}
        jdk = jdk_classes(folder / "jdk")
        load = functools.cache(
            lambda name: parse(homes[name].read(name + ".class") if name in homes else jdk[name].read_bytes()))

        def has(owner, name, descriptor):
            if owner not in homes and owner not in jdk:
                return False
            return (name, descriptor) in load(owner).members or name != "<init>" and any(
                has(parent, name, descriptor) for parent in load(owner).parents)

        own = [load(name) for name in homes if name.startswith("io/nebis/")]
        missing = [name for one in own for name in one.used_classes
                   if name not in homes and not name.startswith(("java/", "javax/", "com/sun/net/httpserver/", "["))]
        missing += [f"{owner}.{name}" for one in own for owner, name, descriptor in one.used_members
                    if owner in homes and not has(owner, name, descriptor)]
        return {name.rpartition("/")[2] for name in missing}
