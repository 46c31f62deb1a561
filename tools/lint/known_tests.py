"""The names of all tests, read out of the sources, for the checks whose tables name tests.

A test is named by its file, as `Suite.Case` (`Suite.*` for a whole suite; of a typed or parametrized one the name
without its prefix and number does), as `Store_driver.case` of the conformance suites, by the name of a script test or
of one of the explorer's configurations, or by the `make` target that runs it.
"""
import os
import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Not what instantiates a suite: the first name there is a prefix.
CASE = re.compile(r"\b(?!\w*SUITE)(?:[A-Z]+_)*(?:TEST|CASE)(?:_[A-Z]+)*\s*\(\s*(\w+)\s*,\s*(\w+)")
EXPLORED = "proof/explorer/configs.cpp"


def words(cell):
    """The names in a table cell, without Markdown's ornaments."""
    cell = re.sub(r"\[([^\]]*)\](?:\([^)]*\))?", r"\1", cell).replace("<br>", ",").replace("`", "")
    return [w.strip() for w in re.split(r"[,;]\s*|\s+and\s+|\s+·\s+", cell) if w.strip()]


class KnownTests:
    """`cases`: the file of each (suite, case); `scripts`: that of each other name."""

    def __init__(self, cases, scripts=(), targets=(), exists=lambda path: False):
        self.cases, self.scripts, self.targets, self.exists = dict(cases), dict(scripts), set(targets), exists

    def place(self, name):
        """The file or folder that has this test; None for what is none, and for what `make` runs."""
        if self.exists(name):
            return name
        if name in self.scripts:
            return self.scripts[name]
        case = re.fullmatch(r"(?:\w+/)?(\w+)\.(\w+|\*)(?:/\S+)?", name)
        files = {file for (suite, one), file in self.cases.items() if case and suite == case[1] and case[2] in ("*", one)}
        return (os.path.commonpath(files) or ".") if files else None

    def complaint(self, name):
        """What is wrong with this name of a test, or None."""
        if self.place(name):
            return None
        if made := re.fullmatch(r"make ([\w-]+)(?: [A-Z]+=\S+)*", name):
            return None if made.group(1) in self.targets else f"no target '{made.group(1)}' in the Makefile"
        return f"'{name}' is no file, no Suite.Case, no script test, no configuration of the explorer and no make target"


def scripts_in(text):
    """Script tests and fuzzers' corpora of a CMake file; loops over items are unrolled first."""
    text = re.sub(r"foreach\((\w+) IN ITEMS ([^)]*)\)(.*?)endforeach\(\)",
                  lambda loop: "".join(loop[3].replace("${%s}" % loop[1], item) for item in loop[2].split()), text,
                  flags=re.S)
    return ({f"spring.{name}" for name in re.findall(r"\bnebis_junit_test\(\s*(\w+)", text)} |
            set(re.findall(r"\bnebis_script_test\(\s*([\w.-]+)", text)) |
            {f"{fuzz}.corpus" for fuzz in re.findall(r"\bnebis_fuzz\(\s*([\w.-]+)", text)})


def known_tests():
    """All there are in the tree. The conformance suites' tests are made at run time, each case for each driver."""
    files = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard"], cwd=ROOT, text=True,
                           capture_output=True, check=True).stdout.splitlines()
    cases, scripts, drivers, shared = {}, {}, set(), {}
    for name in files:
        path = ROOT / name
        if not path.is_file():
            continue
        if path.suffix in (".cpp", ".hpp"):
            text = path.read_text()
            cases |= dict.fromkeys(CASE.findall(text), name)
            drivers |= set(re.findall(r'\bregister_(store|gate)\("(\w+)"', text))
            if found := re.fullmatch(r"drivers/conformance/(\w+)_cases\.cpp", name):
                kind = "gate" if found.group(1) == "gate" else "store"
                shared |= {(kind, case): name for case in re.findall(r'\{"(\w+)",\s*\w+\}', text)}
            if name == EXPLORED:
                scripts |= dict.fromkeys(re.findall(r'\bbase\(\s*"([^"]+: [^"]+)"', text), name)
        elif path.name == "CMakeLists.txt" or path.suffix == ".cmake":
            scripts |= dict.fromkeys(scripts_in(path.read_text()), name)
    cases |= {(f"{kind.capitalize()}_{driver}", case): file
              for kind, driver in drivers for (of, case), file in shared.items() if of == kind}
    targets = re.findall(r"^([\w-]+):", (ROOT / "Makefile").read_text(), flags=re.M)
    # Not what merely lies there: a program that was built is no place to link to, and a clean clone has none.
    return KnownTests(cases, scripts, targets, set(files).__contains__)
