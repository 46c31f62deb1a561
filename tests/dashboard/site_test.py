#!/usr/bin/python3
"""The site of `make docs` works from its files, without a network."""
import subprocess
from pathlib import Path

from page_support import PageTest, eventually, main

ROOT = Path(__file__).resolve().parents[2]


class Site(PageTest):
    @classmethod
    def setUpClass(cls):
        subprocess.run(["make", "docs"], cwd=ROOT, check=True)
        super().setUpClass()

    def show(self, page):
        self.origin = "file://"
        self.browser.open(f"{ROOT.as_uri()}/build/site/{page}")

    def test_search_in_both_languages(self):
        for word, title in ("fencing", "Concepts"), ("重放", "基本概念"):
            self.show(f"index.html?q={word}")
            self.find(".md-search-result__item", title)

    def test_diagrams_fit_a_phone(self):
        self.resize(400, 800)
        self.show("proof/explorer/states.html")
        eventually(lambda: self.count("div.mermaid") == 1, "the diagram")
        self.assertLessEqual(self.browser.script("return document.documentElement.scrollWidth"), 400)

    def test_a_runbook_keeps_its_numbers(self):
        self.show("docs/operate/records.html")
        self.find("ol > li:nth-child(5)", "Decide each doubtful record")

    def test_the_reference_names_the_header(self):
        self.show("api/cpp/classnebis_1_1Engine.html")
        self.find("code", "#include <nebis/engine.hpp>")


if __name__ == "__main__":
    main()
