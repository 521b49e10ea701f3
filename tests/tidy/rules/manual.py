"""The manual holds together: links lead somewhere, every page is in the table of contents, the addresses of released pages resolve,
only the page about upgrades names versions, and the README stays short."""

import posixpath
import re
from collections import Counter

from tree import Rule, Tree

README_WORDS_MAX = 900
CONTENTS = "web/docs/README.md"
TROUBLESHOOTING = "web/docs/troubleshooting.md"
MOVED = "web/docs/moved.txt"
RELEASED = "tests/compat/manual/17eb2ff.txt"  # each line has a page of that commit, and its anchors
UPGRADE = "web/docs/upgrade.md"
MEASURED = "web/docs/performance.md"  # compares releases
GENERATED = "<!-- Generated"

FENCED = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
INLINE_CODE = re.compile(r"`[^`\n]*`")
LINK = re.compile(r"\]\(([^)\s]+)\)")
HEADING = re.compile(r"^#{1,6} +(.*)$", re.MULTILINE)
VERSION = re.compile(r"(?<![\w.])(?:format\s+version\s+\d+|0\.\d+\.0)\b(?!\.\d)", re.IGNORECASE)


def without_blocks(text: str) -> str:
    """The text without its fenced code; line numbers stay."""
    return FENCED.sub(lambda block: "\n" * block.group().count("\n"), text)


def anchors_of(text: str) -> set[str]:
    """The anchors that GitHub and the console give to the headings."""
    slugs = Counter(re.sub(r"[^\w\- ]", "", title.strip().lower()).replace(" ", "-") for title in HEADING.findall(without_blocks(text)))
    return {f"{slug}-{repeat}" if repeat else slug for slug, count in slugs.items() for repeat in range(count)}


def link_problem(tree: Tree, page: str, link: str) -> str | None:
    path, _, anchor = link.partition("#")
    target = posixpath.normpath(posixpath.join(posixpath.dirname(page), path)) if path else page
    if target not in tree.texts and not any(other.startswith(target + "/") for other in tree.texts):
        return "no such file"
    if page.startswith("web/docs/") and not target.startswith("web/docs/"):
        return "the console has only the files of web/docs"
    if anchor and anchor not in anchors_of(tree.texts.get(target) or ""):
        return "no such heading"
    return None


def check_links(tree: Tree) -> list[str]:
    found = []
    for page in tree.paths(".md"):
        for number, line in enumerate(without_blocks(tree.texts[page] or "").splitlines(), 1):
            for link in LINK.findall(INLINE_CODE.sub("", line)):
                if "://" not in link and (problem := link_problem(tree, page, link)):
                    found.append(f"{page}:{number}: link to {link}: {problem}")
    return found


def check_contents(tree: Tree) -> list[str]:
    listed = re.findall(r"^- \[[^]]+\]\(([\w-]+\.md)\): \S", tree.texts.get(CONTENTS) or "", re.MULTILINE)
    return [f"{page}:1: needs one line '- [Title](name.md): summary' in {CONTENTS}" for page in tree.paths(".md", under="web/docs/")
            if page != CONTENTS and listed.count(page.removeprefix("web/docs/")) != 1]


def check_readme_length(tree: Tree) -> list[str]:
    words = len((tree.texts.get("README.md") or "").split())
    return [f"README.md:1: {words} words: move the details to web/docs"] if words > README_WORDS_MAX else []


def check_former_addresses(tree: Tree) -> list[str]:
    anchors_by_page = {posixpath.basename(path).removesuffix(".md"): anchors_of(tree.texts[path] or "") for path in tree.paths(".md", under="web/docs/")}

    def exists(address: str) -> bool:
        page, _, anchor = address.partition("#")
        return page in anchors_by_page and (not anchor or anchor in anchors_by_page[page])

    lines = [line.split() for line in (tree.texts.get(MOVED) or "").splitlines() if not line.startswith("#")]
    moves = dict(line for line in lines if len(line) == 2)
    found = [f"{MOVED}:1: '{' '.join(line)}' is not a former and a present address" for line in lines if len(line) != 2]
    found += [f"{MOVED}:1: {old} leads to {new}, which does not exist" for old, new in moves.items() if not exists(new)]
    found += [f"{MOVED}:1: {old} exists, so remove its line" for old in moves if exists(old)]
    for page, *anchors in map(str.split, (tree.texts.get(RELEASED) or "").splitlines()):
        found += [f"{MOVED}:1: the released address {old} needs a line '{old} PAGE#ANCHOR'"
                  for old in [page, *(f"{page}#{anchor}" for anchor in anchors)] if old not in moves and not exists(old)]
    return found


def check_versions(tree: Tree) -> list[str]:
    found = []
    for page in tree.paths(".md", under="web/docs/"):
        text = without_blocks(tree.texts[page] or "")
        if page in (UPGRADE, MEASURED) or GENERATED in text:
            continue
        for hit in VERSION.finditer(text):
            line = text.count("\n", 0, hit.start()) + 1
            found.append(f"{page}:{line}: describe the present release, and put the condition into {UPGRADE}")
    return found


def check_findings(tree: Tree) -> list[str]:
    paths = [path for path in tree.cpp(under="core/features/") if path.endswith(("/findings.cc", "_spec.cc"))]
    codes = {code for path in paths for code in re.findall(r'\{"(\w+)", (?:\1|find_\w+|nullptr)\b', tree.texts[path])}
    if not codes:
        return ["core/features/health/findings.cc:1: this rule cannot find the table of findings"]
    return [f"{TROUBLESHOOTING}:1: no heading for the finding {code}" for code in sorted(codes - anchors_of(tree.texts.get(TROUBLESHOOTING) or ""))]


RULES = [
    Rule("every link in Markdown leads to a file and a heading", check_links,
         [{"core/README.md": "[a](nowhere.md)\n"}, {"README.md": "# One\n[a](#two)\n"}, {"README.md": "![a](nowhere.png)\n"},
          {"README.md": "[a](cli/README.md#two)\n", "cli/README.md": "```\n# two\n```\n"},
          {"web/docs/a.md": "[a](../../README.md)\n", "README.md": "\n"}],
         {"README.md": "## The `node's` disk_full\n[a](#the-nodes-disk_full) [b](cli) `m[k](x)`\n", "cli/README.md": "[c](../README.md)\n"}),
    Rule("every page of the manual is in its table of contents", check_contents, [{"web/docs/a.md": "\n", CONTENTS: "see [A](a.md)\n"}],
         {"web/docs/a.md": "\n", CONTENTS: "- [A](a.md): a page.\n"}),
    Rule(f"README.md has at most {README_WORDS_MAX} words", check_readme_length, [{"README.md": "word " * (README_WORDS_MAX + 1)}],
         {"README.md": "word " * README_WORDS_MAX}),
    Rule("every released page and anchor of the manual still resolves", check_former_addresses,
         [{RELEASED: "a\n"}, {RELEASED: "a one\n", "web/docs/a.md": "# Two\n"}, {MOVED: "a b#one\n", "web/docs/b.md": "# Two\n"},
          {MOVED: "b b#two\n", "web/docs/b.md": "# Two\n"}, {MOVED: "a\n"}],
         {RELEASED: "a one\nb two\n", MOVED: "# Moves\na b\na#one b#two\n", "web/docs/b.md": "# Two\n"}),
    Rule("only the page about upgrades has conditions on versions", check_versions,
         [{"web/docs/a.md": "From format\nversion 5 on.\n"}, {"web/docs/a.md": "Before 0.5.0.\n"}],
         {UPGRADE: "From 0.4.0, format version 4.\n", "web/docs/a.md": "`0.0.0.0`, 10.0.0.7 and 127.0.0.1\n```\n0.4.0\n```\n",
          "web/docs/b.md": f"{GENERATED} -->\n0.1.0\n"}),
    Rule("every health finding has a section in the manual", check_findings, [{"core/features/health/findings.cc": '{"a_b", a_b}\n'}, {}],
         {"core/features/health/findings.cc": '{"a_b", a_b, true}\n', TROUBLESHOOTING: "## a_b\n"}),
]
