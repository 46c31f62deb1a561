# SPDX-License-Identifier: Apache-2.0
"""A MkDocs hook that gives headings the anchors that GitHub makes."""
import re
from typing import Any


def anchor_of(heading: str, separator: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", separator)


def on_config(config: dict[str, Any]) -> None:
    config["mdx_configs"]["toc"]["slugify"] = anchor_of
