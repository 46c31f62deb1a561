"""The sections of proof/coverage.md, and the rows of its fault table: `| 1 | fault | tests | gaps |`."""
import re

from known_tests import ROOT

DOCUMENT = "proof/coverage.md"
NOTHING = "not shown yet"
ROW = re.compile(r"^\|\s*(\d+)\s*\|([^|]*)\|([^|]*)\|([^|]*)\|\s*$")


def section(title):
    """Returns the section `## title` of the document. Other lines are blanked, so line numbers stay valid."""
    lines, inside = [], False
    for line in (ROOT / DOCUMENT).read_text().splitlines():
        if line.startswith("## "):
            inside = line == f"## {title}"
        lines.append(line if inside else "")
    return "\n".join(lines)
