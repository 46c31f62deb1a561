#!/usr/bin/env python3
"""Copies the compiled Java modules into a folder, so that a test can start JVMs from them while Maven rewrites them.

Usage: copy_classes.py FOLDER
"""
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COPY = Path(sys.argv[1])


def copied(path):
    return COPY / path.relative_to(ROOT)


shutil.rmtree(COPY, ignore_errors=True)
targets = [target for pattern in ("bindings/java/*", "examples/spring", "examples/spring/*")
           for target in ROOT.glob(f"{pattern}/target")]
folders = {folder for target in targets for folder in target.glob("*classes")}
for folder in folders:
    shutil.copytree(folder, copied(folder))
for listing in (listing for target in targets for listing in target.glob("classpath.txt")):
    entries = (Path(entry).resolve() for entry in listing.read_text().strip().split(":"))
    copied(listing).write_text(":".join(str(copied(entry) if entry in folders else entry) for entry in entries))
