"""The rows of proof/coverage.md: `| 1 | fault, and what is right | the tests that show it | what is open |`."""
import re

DOCUMENT = "proof/coverage.md"
NOTHING = "not shown yet"
ROW = re.compile(r"^\|\s*(\d+)\s*\|([^|]*)\|([^|]*)\|([^|]*)\|\s*$")
