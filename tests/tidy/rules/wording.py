"""What users read is in standard terms: string literals of the product and the console, and Markdown. Comments are not checked."""

import re

from tree import TOKEN, Rule, Tree

# Only words that have no ordinary use here, each with what to write instead.
STANDARD_TERMS: dict[str, str] = {
    r"anew": "again, rebuild, recreate",
    r"the medium(?![- ]siz)": "the disk",
    r"mend(?![:;`])|mend(?:s|ed|ing)": "repair, fix",  # `ringlet gateway mend` is the name of a command
    r"(?:told|tells?) of": "report, log",
    r"under way": "in progress, in flight",
    r"whoever": "the caller, the client, the node",
    r"(?:is|are|was|were|be|being) let (?:go|in)": "removed, admitted",
    r"(?:is|are) at work": "is in progress",
    r"makes? no sense": "is malformed, is corrupt",
    r"the short way": "the fast path",
}

SCRIPT_TOKEN = re.compile(r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`""", re.DOTALL)
SHELL_TOKEN = re.compile(r"""(?<!\S)#[^\n]*|"(?:\\.|[^"\\])*"|'[^']*'""")
DIALECT = re.compile("|".join(rf"\b({words})\b".replace(" ", r"\s+").replace(r"[-\s+]", r"[-\s]") for words in STANDARD_TERMS), re.IGNORECASE)


def only_literals(text: str, token: re.Pattern[str]) -> str:
    """The contents of the string literals, on their own lines. Adjacent literals read as one; others are kept apart."""
    parts: list[str] = []
    end = 0
    for match in token.finditer(text):
        if match.group().startswith(("//", "/*", "#")):
            continue
        between = text[end : match.start()]
        parts += [";" if between.strip() else "", "\n" * between.count("\n"), match.group()[1:-1]]
        end = match.end()
    return "".join(parts)


def user_text(path: str, text: str) -> str:
    if path.endswith(".md") or (path.startswith("web/") and path.endswith(".html")):
        return text
    if path.startswith(("core/", "net/", "cli/")) and path.endswith((".h", ".cc")):
        return only_literals(text, TOKEN)
    if path.startswith("web/") and path.endswith(".js"):
        return only_literals(text, SCRIPT_TOKEN)
    if path.startswith("firmware/") and text.startswith("#!") and not path.endswith(".py"):
        return only_literals(text, SHELL_TOKEN)
    return ""


def check_dialect(tree: Tree) -> list[str]:
    found = []
    for path in tree.text_files():
        text = user_text(path, tree.texts[path])
        for hit in DIALECT.finditer(text):
            line = text.count("\n", 0, hit.start()) + 1
            instead = list(STANDARD_TERMS.values())[(hit.lastindex or 1) - 1]
            found.append(f'{path}:{line}: "{" ".join(hit.group().split())}": write {instead}')
    return found


RULES = [
    Rule("messages and documents use standard terms", check_dialect,
         [{"core/base/planted.cc": 'auto a = "the file is made anew";\n'},
          {"net/cql/planted.cc": 'auto a = "too much is under "\n         "way";\n'},
          {"web/planted.js": "say(`${name} was mended`);\n"},
          {"firmware/planted": '#!/bin/sh\necho "Whoever holds it"\n'},
          {"web/docs/planted.md": "It is on the\nmedium.\n"}],
         {"core/base/planted.cc": '// made anew\nauto anew = f("amend", "under", x, "way");\n',
          "web/planted.js": "// whoever\nconst mend = 1;\n",
          "tests/unit/planted.cc": 'TEST_CASE("made anew") {}\n'}),
]
