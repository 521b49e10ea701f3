#!/usr/bin/env python3
"""Groups C++ source files into units, each of which is compiled as one file.

Two files share a unit only if neither of them, with its headers, adds a declaration of a name that the other one looks up
at namespace scope. Every name therefore means in a unit what it means when its file is compiled alone. A file that fits
no unit is compiled alone, so a new file or name needs no entry anywhere. The grouping depends only on the files' contents.

units.py ROOT SYSROOT LIST FOLDER: each line of LIST is "target|flags|file". Writes the units and units.cmake to FOLDER.
"""

import re
import sys
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from names import Entity, Names, read_names

FILES_MAX = 24  # larger units save little more, and a change of one file compiles its whole unit


@dataclass
class Source:
    """A source file together with the project's headers that it includes."""

    path: str
    own: Names
    visible: set[Entity]
    sensitive: set[str]  # names whose meaning one more declaration could change


class Sources:
    def __init__(self, root: Path, c_library: set[str]) -> None:
        self.root, self.c_library = root, c_library
        self.cache: dict[str, Names] = {}

    def names(self, path: str) -> Names:
        if path not in self.cache:
            self.cache[path] = read_names(path, (self.root / path).read_text(encoding="utf-8"))
        return self.cache[path]

    def with_headers(self, path: str) -> list[str]:
        found = [path]
        for file in found:
            quoted = [include[1:-1] for include in self.names(file).includes if include.startswith('"')]
            found += [header for header in quoted if header not in found and (self.root / header).is_file()]
        return found

    def source(self, path: str) -> Source:
        own = self.names(path)
        visible = {entity for file in self.with_headers(path) for entity in self.names(file).declared}
        at_namespace_scope = {entity.name for entity in visible} | self.c_library
        return Source(path, own, visible, own.called | (own.used & at_namespace_scope))

    def directives(self, path: str) -> set[str]:
        return {directive for file in self.with_headers(path) for directive in self.names(file).directives}

    def units(self, paths: list[str], files_max: int = FILES_MAX) -> list[list[str]]:
        """Each file joins the first unit whose files it does not disturb."""
        units: list[tuple[set[str], list[Source]]] = []
        for source in map(self.source, sorted(paths)):
            directives = self.directives(source.path)
            for theirs, unit in units:
                if theirs == directives and len(unit) < files_max and all(fit(source, other) for other in unit):
                    unit.append(source)
                    break
            else:
                units.append((directives, [source]))
        return [[source.path for source in unit] for _, unit in units]

    def text_of(self, unit: list[str]) -> str:
        """The headers come first, so that none of them sees a file's local names."""
        includes = [include for path in unit if len(unit) > 1 for include in self.names(path).includes]
        return "".join(f"#include {each}\n" for each in dict.fromkeys([*includes, *(f'"{path}"' for path in unit)]))


def disturbs(first: Source, second: Source) -> bool:
    added = first.visible - second.visible
    return any(e.name in second.sensitive or (e.signature == "macro" and e.name in second.own.used) for e in added)


def fit(first: Source, second: Source) -> bool:
    defined_twice = [e for e in first.own.declared & second.own.declared if not e.signature.startswith("alias")]
    if first.own.alone or second.own.alone or defined_twice:
        return False
    return not disturbs(first, second) and not disturbs(second, first)


def c_library_names(sysroot: Path) -> set[str]:
    """The C library's functions and variables. A name in the project's namespace would hide them."""
    text = "".join(path.read_text(encoding="latin-1") for path in (sysroot / "usr/include").glob("*.h"))
    return set(re.findall(r"^extern [^;(\[]*?(\w+)\s*[;(\[]", text, re.MULTILINE))


def write_if_changed(path: Path, text: str) -> None:
    if not path.exists() or path.read_text() != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def main(root: Path, sysroot: Path, listing: Path, folder: Path) -> None:
    sources = Sources(root, c_library_names(sysroot))
    batches: defaultdict[tuple[str, str], list[str]] = defaultdict(list)
    for line in listing.read_text().splitlines():
        target, flags, path = line.split("|")
        batches[target, flags].append(path)
    calls = []
    for (target, _), paths in batches.items():
        for unit in sources.units(paths):
            if len(unit) > 1:
                write_if_changed(folder / target / unit[0], sources.text_of(unit))
                calls.append(f"ringlet_unit({target} {' '.join(unit)})\n")
    write_if_changed(folder / "units.cmake", "".join(calls))


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
