"""Where things lie: the top level, the folders of core/, net/ and tests/, a README in each, and a map that is true."""

import re
import zlib

from rules.layers import folder_table
from tree import Rule

TOP = {".ci", ".clang-format", ".clangd", ".dockerignore", ".gitignore", ".python-version", "CMakeLists.txt", "CMakePresets.json",
       "Containerfile", "CHANGELOG.md", "LICENSE", "README.md", "SECURITY.md", "cli", "core", "firmware", "net", "tests", "toolchains", "web"}
TESTS = {"bench", "compat", "cql", "crash", "fuzz", "golden", "groups", "raft", "sim", "tidy", "unit"}
WITHOUT_README = {".ci", "tests/groups"}  # one script; one file for each line of tests/groups.txt


def folders_of(tree, depth):
    return {"/".join(p.split("/")[:depth]) for p in tree.texts if p.count("/") >= depth}


def check_top_level(tree):
    return [f"{name}:1: not part of the agreed top level" for name in sorted({p.split("/")[0] for p in tree.texts} - TOP)]


def check_second_level(tree):
    allowed = {"/".join(folder.split("/")[:2]) for folder in folder_table(tree)} | {f"tests/{name}" for name in TESTS}
    return [f"{folder}:1: not a folder of the agreed layout" for folder in sorted(folders_of(tree, 2))
            if folder.startswith(("core/", "net/", "tests/")) and folder not in allowed]


def check_readmes(tree):
    deep = {f for f in folders_of(tree, 2) if f.startswith(("core/", "net/", "tests/"))} | (set(folder_table(tree)) & folders_of(tree, 3))
    return [f"{folder}:1: has no README.md" for folder in sorted((folders_of(tree, 1) | deep) - WITHOUT_README)
            if f"{folder}/README.md" not in tree.texts]


PATH = re.compile(r"(?<![\w./-])((?:\.ci|cli|core|firmware|net|tests|toolchains|web)/[\w./-]*)")


MAP = "toolchains/DEVELOPMENT.md"


def check_map(tree):
    """Every path that a Markdown file names exists; every top folder is on the map."""
    known = set(tree.texts) | {p[:at] for p in tree.texts for at, letter in enumerate(p) if letter == "/"}
    found = []
    for page in tree.paths(".md"):
        for number, line in enumerate((tree.texts[page] or "").splitlines(), 1):
            for path in PATH.findall(line):
                path = path.rstrip("./")
                # A header and its source go by their common stem; capitals stand for a name.
                if not {path, path + ".h"} & known and not re.search(r"/[A-Z]{3,}(?![A-Z.])", path):
                    found.append(f"{page}:{number}: names {path}, which does not exist")
    for folder in sorted(folders_of(tree, 1)):
        if f"\n{folder}/ " not in (tree.texts.get(MAP) or "") and not folder.startswith("."):
            found.append(f"{MAP}:1: the map leaves out {folder}/")
    return found


FORMAT = re.compile(r"^\|.*?\| (\d+) \| `([\w./]+\.h)`", re.MULTILINE)


def check_formats(tree):
    """core/FORMATS.md names each format's version as the header that describes it does."""
    found = []
    for version, path in FORMAT.findall(tree.texts.get("core/FORMATS.md") or ""):
        said = re.findall(r"[Vv]ersion (\d+)", tree.texts.get(path) or "")
        if path not in tree.texts or (said and version not in said):
            found.append(f"core/FORMATS.md:1: version {version} of {path} is not what it says: {', '.join(said) or 'no such file'}")
    return found


def check_data_format(tree):
    """A format on the medium does not change without a look at the number of them all."""
    medium = (tree.texts.get("core/FORMATS.md") or "").partition("## On the wire")[0]
    versions = [line.split("|")[3].strip() for line in medium.splitlines() if line.count("|") > 3]
    checksum = f"{zlib.crc32(';'.join(filter(None, versions)).encode()):08x}"
    if f"stored formats: {checksum}" in (tree.texts.get("core/catalog/format_version.cc") or ""):
        return []
    return [f"core/catalog/format_version.cc:1: the versions of stored formats have changed: follow core/FORMATS.md, then note {checksum} here"]


GROUP = re.compile(r"[\w-]+ +(main|ci|deep|long) +(timed|idle|alone) +\d+ +(-|[\w-]+:[\w,]+(\+[\w-]+:[\w,]+)*) +\S")


def check_groups(tree):
    """The table of test groups and the scripts of tests/groups name each other, and each line has all its columns."""
    lines = [line for line in (tree.texts.get("tests/groups.txt") or "").splitlines() if line and line[0] != "#"]
    scripts = {p.split("/")[-1][:-3] for p in tree.paths(".sh", under="tests/groups/")}
    apart = sorted({line.split()[0] for line in lines} ^ scripts)
    return ([f"tests/groups.txt:1: {name} is in the table or in tests/groups/, not in both" for name in apart] +
            [f"tests/groups.txt:1: not name, level, lane, minutes, what is built, what: {line}" for line in lines if not GROUP.match(line)])


RULES = [
    Rule("the top level is as agreed", check_top_level, [{"utils/planted.cc": "\n"}, {"planted.md": "\n"}]),
    Rule("the folders of core, net and tests are as agreed", check_second_level,
         [{"core/utils/planted.cc": "\n"}, {"tests/misc/planted.cc": "\n"}]),
    Rule("every folder has a README.md", check_readmes, [{"core/cluster2/planted.cc": "\n"}, {"firmware2/planted.cc": "\n"}]),
    Rule("the docs name only what exists, and the map every top folder", check_map,
         [{"README.md": "see core/base/nowhere.cc\n"}, {MAP: "\nweb/ \nsee core/base/nowhere.cc\n"}, {MAP: "\nweb/ \n", "core/planted.cc": "\n"}],
         {MAP: "\ntoolchains/ the scripts, and toolchains/DEVELOPMENT.md\n"}),
    Rule("the index of formats tells their versions", check_formats,
         [{"core/FORMATS.md": "| a | b | 7 | `core/planted.h` |\n", "core/planted.h": "// A, version 8\n"},
          {"core/FORMATS.md": "| a | 7 | `core/nowhere.h` |\n"}]),
    Rule("the data format follows the versions of its parts", check_data_format, [{"core/FORMATS.md": "| a | b | 7 | `core/planted.h` |\n"}]),
    Rule("tests/groups.txt and tests/groups agree", check_groups, [{"tests/groups/planted.sh": "\n"}, {"tests/groups.txt": "planted ci 5 what\n", "tests/groups/planted.sh": "\n"}]),
]
