"""Draws web/docs/ratios.svg from the first table of web/docs/performance.md, so that each figure is written down once.

With --check, it changes nothing and fails if the chart is out of date. The scale is logarithmic, so half and twice a peer's rate look alike."""

import html
import itertools
import math
import pathlib
import sys
from typing import NamedTuple

DOCS = pathlib.Path(__file__).resolve().parents[2] / "web/docs"
WIDTH, BARS_LEFT, BARS_RIGHT, TOP, ROW = 760, 420, 710, 48, 22
AHEAD, BEHIND = "#2b7a4b", "#b3591b"


class Ratio(NamedTuple):
    workload: str
    peer: str
    text: str


def first_table(page: str) -> list[Ratio]:
    """Its columns are the workload, the peer and the ratio. An empty workload repeats the one above."""
    lines = itertools.dropwhile(lambda line: not line.startswith("|"), page.splitlines())
    rows = list(itertools.takewhile(lambda line: line.startswith("|"), lines))[2:]
    return [Ratio(*(cell.strip().replace("`", "") for cell in row.split("|")[1:4])) for row in rows]


def draw(ratios: list[Ratio]) -> str:
    low, high = min(0.5, *(float(each.text) for each in ratios)), max(2, *(float(each.text) for each in ratios))
    height = TOP + ROW * len(ratios) + 10

    def x_of(value: float) -> int:
        return round(BARS_LEFT + (BARS_RIGHT - BARS_LEFT) * math.log(value / low) / math.log(high / low))

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" height="{height}" '
             'font-family="sans-serif" font-size="12" role="img">',
             "<title>Ringlet's work per CPU-second, as a multiple of each peer's</title>",
             f'<rect width="{WIDTH}" height="{height}" rx="6" fill="#fff"/>',
             '<text x="12" y="22" font-weight="bold">Work per CPU-second, as a multiple of the peer\'s</text>']
    for tick in (tick for tick in (0.5, 1, 2, 5, 10, 20, 50) if low <= tick <= high):
        parts.append(f'<path d="M{x_of(tick)} {TOP - 4}V{height - 8}" stroke="{"#333" if tick == 1 else "#ddd"}"/>'
                     f'<text x="{x_of(tick)}" y="{TOP - 9}" text-anchor="middle" fill="#555">{tick}</text>')
    for number, (workload, peer, text) in enumerate(ratios):
        y, (left, right) = TOP + ROW * number, sorted((x_of(1), x_of(float(text))))
        parts.append(f'<text x="12" y="{y + 15}">{html.escape(workload)}</text>'
                     f'<text x="{BARS_LEFT - 10}" y="{y + 15}" text-anchor="end" fill="#555">{html.escape(peer)}</text>'
                     f'<rect x="{left}" y="{y + 4}" width="{right - left}" height="14" fill="{AHEAD if float(text) >= 1 else BEHIND}"/>'
                     f'<text x="{right + 5}" y="{y + 15}">{text}</text>')
    return "\n".join([*parts, "</svg>", ""])


def main() -> None:
    chart, path = draw(first_table((DOCS / "performance.md").read_text())), DOCS / "ratios.svg"
    if sys.argv[1:] != ["--check"]:
        path.write_text(chart)
    elif path.read_text() != chart:
        sys.exit(f"{path} does not show the table in performance.md: run python3 tests/bench/chart.py")


if __name__ == "__main__":
    main()
