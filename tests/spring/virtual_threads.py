#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the JUnit tests of virtual threads with two carriers.

The classes must be compiled, as by `tools/maven test-compile`.
Usage: tools/servers run --strict postgres -- virtual_threads.py LIBNEBIS.SO
"""
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
OPTIONS = ("-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx384m --enable-native-access=ALL-UNNAMED "
           "-Djdk.virtualThreadScheduler.parallelism=2 -Djdk.virtualThreadScheduler.maxPoolSize=2")

subprocess.run([ROOT / "tools/maven", "-Pcompiled", "--projects", "application-tests", "--also-make", "test",
                "-Dtest=VirtualThreadsTest", "-Dsurefire.failIfNoSpecifiedTests=false",
                f"-DargLine={OPTIONS}", "-DtempDir=surefire-virtual", f"-Dnebis.library.path={sys.argv[1]}"],
               check=True)
