# SPDX-License-Identifier: Apache-2.0
"""Draws the bar chart of docs/performance.md."""
from dataclasses import dataclass
from html import escape

WIDTH = 720
LEFT = 20
BAR_LEFT = 280
MAX_BAR_WIDTH = 360
ROW_HEIGHT = 28
GROUP_GAP = 16


@dataclass(frozen=True)
class Bar:
    label: str
    millis: float
    highlighted: bool = False


def bar_chart(title: str, groups: dict[str, list[Bar]]) -> str:
    """Returns SVG with a background of its own, so that it is legible on a dark page too."""
    longest = max(bar.millis for bars in groups.values() for bar in bars)
    shapes = [f'<text x="{LEFT}" y="32" font-size="16" font-weight="bold">{escape(title)}</text>']
    top = 54
    for name, bars in groups.items():
        shapes.append(f'<text x="{LEFT}" y="{top + 16}" font-weight="bold">{escape(name)}</text>')
        for bar in bars:
            width = round(MAX_BAR_WIDTH * bar.millis / longest)
            colour = "#2563b0" if bar.highlighted else "#a3abb5"
            shapes += [f'<text x="{BAR_LEFT - 10}" y="{top + 16}" text-anchor="end">{escape(bar.label)}</text>',
                       f'<rect x="{BAR_LEFT}" y="{top}" width="{width}" height="22" fill="{colour}"/>',
                       f'<text x="{BAR_LEFT + width + 8}" y="{top + 16}">{bar.millis:.1f} ms</text>']
            top += ROW_HEIGHT
        top += GROUP_GAP
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{top}" viewBox="0 0 {WIDTH} {top}"',
        '     font-family="Helvetica, Arial, sans-serif" font-size="14" fill="#1f2328">',
        '<rect width="100%" height="100%" rx="6" fill="#fff"/>', *shapes, "</svg>\n"])
