"""Which files the linters check: all that git does not ignore, except those listed in exempt.txt."""
import re
import subprocess
from collections.abc import Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SUFFIXES = {".cpp": "c++", ".hpp": "c++", ".h": "c++", ".py": "python", ".sh": "shell", ".bash": "shell"}


def language(path: Path) -> str | None:
    """Returns "c++", "python", "shell" or None, by the suffix or else by the #! line."""
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    with path.open("rb") as file:
        found = re.match(rb"#!.*\b(python3?|bash|dash|sh)\b", file.readline(200))
    if not found:
        return None
    return "python" if found[1].startswith(b"python") else "shell"


def linted_files(wanted: str, named: Sequence[str] = ()) -> list[str]:
    """Returns the files of one language, relative to the root. If files or folders are named, returns only those."""
    lines = (ROOT / "tools/lint/exempt.txt").read_text().splitlines()
    exempt = {line for line in lines if line and not line.startswith("#")}
    listing = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                                      cwd=ROOT, text=True)
    files = {name for name in listing.split("\0") if (ROOT / name).is_file()}
    if named:
        prefixes = {name: f"{Path(name).resolve()}/" for name in named}
        inside = {name: {file for file in files if f"{ROOT}/{file}/".startswith(prefixes[name])} for name in named}
        if unknown := [name for name in named if not inside[name]]:
            raise SystemExit(f"not a file of this repository: {' '.join(unknown)}")
        files = set().union(*inside.values())
    return sorted(name for name in files - exempt if language(ROOT / name) == wanted)
