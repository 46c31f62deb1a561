# SPDX-License-Identifier: Apache-2.0
"""The groups of tests in tests/groups.cmake, and the record of their passes.

A pass is recorded under a hash of the group's inputs, in the user's cache folder. So it counts in every clone and on
every branch whose inputs have the same content.
"""
import dataclasses
import fnmatch
import hashlib
import os
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PASSES = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "nebis/passes"
KEPT_PASSES = 100  # of each group
GATE, LONG = "gate", "long"

type Snapshot = dict[str, str]  # the hash of each file, by its path from the root


@dataclasses.dataclass(frozen=True)
class Group:
    name: str
    minutes: int
    preset: str
    tests: list[str]  # what selects its tests: folders, names and labels
    inputs: list[str]
    downloads: list[str]

    def fingerprint(self, files: Snapshot) -> str:
        paths = sorted({path for entry in self.inputs for path in select(entry, files)})
        lines = [self.preset, *self.tests, *(f"{files[path]} {path}" for path in paths)]
        return hashlib.sha256("\n".join(lines).encode()).hexdigest()

    def is_stale(self, files: Snapshot) -> bool:
        return self.name != LONG and not (PASSES / self.name / self.fingerprint(files)).exists()

    def passes(self) -> list[Path]:
        """Returns its records, the oldest first."""
        return sorted((PASSES / self.name).glob("[!.]*"), key=lambda record: record.stat().st_mtime_ns)

    def record_pass(self, fingerprint: str, seconds: float) -> None:
        folder = PASSES / self.name
        folder.mkdir(parents=True, exist_ok=True)
        draft = folder / f".{os.getpid()}"
        draft.write_text(f"{seconds:.0f}\n")
        draft.replace(folder / fingerprint)
        for record in self.passes()[:-KEPT_PASSES]:
            record.unlink(missing_ok=True)

    def forget_pass(self, fingerprint: str) -> None:
        (PASSES / self.name / fingerprint).unlink(missing_ok=True)

    def expected_minutes(self) -> float:
        """Returns the time of its last pass on this machine, or else the table's."""
        passes = self.passes()
        return int(passes[-1].read_text()) / 60 if passes else self.minutes


def select(entry: str, files: Snapshot) -> list[str]:
    """Returns the files that one input names: a pattern, a file, or a folder without its Markdown."""
    if "*" in entry:
        return fnmatch.filter(files, entry)
    if entry in files:
        return [entry]
    return [path for path in files if path.startswith(f"{entry}/") and not path.endswith(".md")]


def snapshot() -> Snapshot:
    """Hashes the files that git does not ignore, whether they are committed or not."""
    listing = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                                      cwd=ROOT, text=True)
    return {name: f"{hashlib.sha256(path.read_bytes()).hexdigest()} {os.access(path, os.X_OK)}"
            for name in listing.split("\0") if (path := ROOT / name).is_file()}


def read_groups() -> dict[str, Group]:
    rows: dict[str, dict[str, list[str]]] = {}
    for line in subprocess.check_output(["cmake", "-P", ROOT / "cmake/NebisGroups.cmake"], text=True).splitlines():
        _, name, field, *values = line.replace(";", " ").split()  # such as "-- sql INPUTS include;src"
        rows.setdefault(name, {})[field] = values
    return {name: Group(name, int(row["MINUTES"][0]), "".join(row["PRESET"]) or "dev",
                        row["FOLDERS"] + row["TESTS"] + row["LABEL"], row["FOLDERS"] + row["INPUTS"], row["DOWNLOADS"])
            for name, row in rows.items()}


def stale_groups() -> list[Group]:
    files = snapshot()
    return [group for group in read_groups().values() if group.is_stale(files)]
