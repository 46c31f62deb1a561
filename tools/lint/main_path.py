"""Limits the length of the manual's main path, which is every section of the navigation but OTHER_SECTIONS, and of
the whole English manual."""
import re
from collections.abc import Mapping

NAVIGATION = "tools/site/mkdocs.yml"
MAX_WORDS = 60_000
MAX_ENGLISH_WORDS = 137_500
CHINESE = "中文"
OTHER_SECTIONS = {"Reference", "Older releases", "Project"}


def words_by_section(config: str, pages: Mapping[str, str]) -> dict[str, int]:
    """Counts as `wc -w` does. `pages` maps each Markdown file to its text; MkDocs reports a missing one."""
    counts = {}
    for section in re.split(r"^  - ", config.partition("\nnav:\n")[2], flags=re.MULTILINE)[1:]:
        title = section.partition(":")[0]
        if title != CHINESE:
            counts[title] = sum(len(pages.get(name, "").split()) for name in re.findall(r"[\w./-]+\.md", section))
    return counts


def check(config: str, pages: Mapping[str, str], max_words: int = MAX_WORDS,
          max_english_words: int = MAX_ENGLISH_WORDS) -> list[str]:
    """Returns the lines of the error, or none if the manual is short enough."""
    english = words_by_section(config, pages)
    main_path = {title: count for title, count in english.items() if title not in OTHER_SECTIONS}
    if sum(main_path.values()) == 0:
        return [f"{NAVIGATION}: found no page of the main path under `nav`"]
    for name, counts, limit, remedy in (
            ("the main path", main_path, max_words, "move rare cases to docs/reference/"),
            ("the English manual", english, max_english_words, "state each fact once, but do not compress sentences")):
        if (total := sum(counts.values())) > limit:
            return [f"{NAVIGATION}: {name} has {total:,} words, over {limit:,}; {remedy}",
                    *(f"  {title}: {count:,}" for title, count in counts.items())]
    return []


def self_test() -> list[str]:
    config = ("\nnav:\n  - Start:\n      - Overview: a.md\n      - b.md\n  - Operate:\n      - c.md\n"
              "  - Reference:\n      - d.md\n  - 中文:\n      - a.md\n")
    pages = dict.fromkeys(["a.md", "b.md", "c.md", "d.md"], "two\nwords")
    cases = {
        "accept a main path at the limit": not check(config, pages, 6),
        "list the sections of a longer one": check(config, pages, 5)[1:] == ["  Start: 4", "  Operate: 2"],
        "count the reference, but no translation, in the whole": not check(config, pages, 6, 8)
        and check(config, pages, 6, 7)[-1] == "  Reference: 2",
        "refuse a file without a navigation": bool(check("", pages)),
    }
    return [f"self-test: the word limit must {name}" for name, passed in cases.items() if not passed]
