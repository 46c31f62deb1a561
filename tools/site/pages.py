# SPDX-License-Identifier: Apache-2.0
"""Copies the manual and all that it links to, so that its links work outside the repository too."""
import posixpath
import re
from pathlib import Path

CODE_OR_LINK = re.compile(r"(?P<before>\]\(|^\[[^\]\n]+\]: )(?P<path>[^\s#):]+)(?=[#)\n])|```.*?```|`[^`\n]*`",
                          re.DOTALL | re.MULTILINE)
CODE_OR_LIST_ITEM = re.compile(r"^```(?s:.*?)^```|^(?P<marker>\d\. |- ).*(\n+  .*)+", re.MULTILINE)
SHOWN_AS_THEY_ARE = (".png", ".svg", ".json", ".txt")
NOT_SEARCHED = "---\nsearch: {exclude: true}\n---\n\n"


def indent_list_item(item: re.Match[str]) -> str:
    """MkDocs needs four spaces for the content of an item, and an empty line after an item with paragraphs."""
    if not item["marker"]:
        return item[0]
    text = item[0].replace("\n" + " " * len(item["marker"]), "\n    ")
    return text + "\n" if "\n\n" in text else text


class Pages:
    def __init__(self, root: Path, files: set[str], output: Path) -> None:
        self.root, self.files, self.output = root, files, output
        self.started: set[str] = set()

    def add(self, path: str) -> str:
        """Returns the path in the site. An unknown path is returned as it is, and MkDocs reports the link."""
        if path in self.files and path.endswith(".md"):
            return self.add_page(path, (self.root / path).read_text("utf-8"))
        if path in self.files:
            name = path if path.endswith(SHOWN_AS_THEY_ARE) else f"{path}.txt"
            self.write(name, (self.root / path).read_bytes())
            return name
        if f"{path}/README.md" in self.files:
            return self.add(f"{path}/README.md")
        inside = sorted(file.removeprefix(f"{path}/") for file in self.files if file.startswith(f"{path}/"))
        listing = "".join(f"- [`{name}`]({name})\n" for name in inside)
        return self.add_page(f"{path}/README.md", f"# {path}\n\n{listing}") if inside else path

    def add_page(self, path: str, text: str) -> str:
        folder = posixpath.dirname(path) or "."

        def follow(link: re.Match[str]) -> str:
            if not link["path"]:
                return link[0]
            return link["before"] + posixpath.relpath(self.add(posixpath.normpath(f"{folder}/{link['path']}")), folder)

        if path not in self.started:
            self.started.add(path)
            head = "" if folder.partition("/")[0] in (".", "docs") else NOT_SEARCHED
            text = CODE_OR_LINK.sub(follow, text).replace("<details>", "<details markdown>")
            self.write(path, (head + CODE_OR_LIST_ITEM.sub(indent_list_item, text)).encode())
        return path

    def write(self, path: str, content: bytes) -> None:
        (self.output / path).parent.mkdir(parents=True, exist_ok=True)
        (self.output / path).write_bytes(content)
