"""The manual holds together: links lead somewhere, every page is in the table of contents, and the README and task pages stay short."""

import posixpath
import re
from collections import Counter

from tree import Rule, Tree

README_WORDS_MAX = 900
TASK_WORDS_MAX = 900  # the aim is about 800
CONTENTS = "web/docs/README.md"
TROUBLESHOOTING = "web/docs/troubleshooting.md"

FENCED = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
INLINE_CODE = re.compile(r"`[^`\n]*`")
LINK = re.compile(r"\]\(([^)\s]+)\)")
HEADING = re.compile(r"^#{1,6} +(.*)$", re.MULTILINE)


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


def prose_words(text: str) -> int:
    """Tables count, but commands and their output do not: the limit must never be a reason to cut an example."""
    return sum(any(map(str.isalnum, word)) for word in without_blocks(text).split())


def check_task_lengths(tree: Tree) -> list[str]:
    """The task pages are those that the table of contents lists before its section Reference."""
    tasks = (tree.texts.get(CONTENTS) or "").partition("\n## Reference\n")[0]
    pages = sorted({f"web/docs/{name}" for name in LINK.findall(tasks)})
    return [f"{page}:1: {words} words of prose: keep the reasons, and move rare cases to a reference page" for page in pages
            if (words := prose_words(tree.texts.get(page) or "")) > TASK_WORDS_MAX]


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
    Rule(f"a task page of the manual has at most {TASK_WORDS_MAX} words of prose", check_task_lengths,
         [{CONTENTS: "- [A](a.md): a task.\n", "web/docs/a.md": "word " * (TASK_WORDS_MAX + 1)}],
         {CONTENTS: "- [A](a.md): a task.\n## Reference\n- [B](b.md): rules.\n", "web/docs/b.md": "word " * (TASK_WORDS_MAX + 1),
          "web/docs/a.md": "| word " * TASK_WORDS_MAX + "\n```\noutput\n```\n"}),
    Rule("every health finding has a section in the manual", check_findings, [{"core/features/health/findings.cc": '{"a_b", a_b}\n'}, {}],
         {"core/features/health/findings.cc": '{"a_b", a_b, true}\n', TROUBLESHOOTING: "## a_b\n"}),
]
