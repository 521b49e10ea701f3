#!/usr/bin/env python3
"""Groups C++ source files into units, each of which is compiled as one file.

Two files share a unit only if neither of them, with its headers, adds a declaration that could win a lookup of the other
one. Every name therefore means in a unit what it means when its file is compiled alone. A private name that
another file also declares gets a suffix. A file that fits no unit is compiled alone, so a new file or name
needs no entry anywhere. The grouping depends only on the files' contents.

units.py ROOT SYSROOT LIST FOLDER: each line of LIST is "target|flags|file". Writes the units and units.cmake to FOLDER.
"""

import hashlib
import os
import pickle
import re
import sys
from collections import Counter, defaultdict
from dataclasses import dataclass
from pathlib import Path

from names import Entity, Names, read_names

FILES_MAX = 32  # larger units save little more, and a change of one file compiles its whole unit
# The standard library's functions that code may call without `std::`, through their arguments.
FOUND_BY_ARGUMENT = {"begin", "end", "get", "swap"}
CALLED_BY_LIBRARIES = {"from_json", "load", "quoted", "save", "serialize", "to_json", "toString"}


@dataclass
class Source:
    """A source file together with the project's headers that it includes."""

    path: str
    own: Names
    visible: set[Entity]
    # For each name that the file looks up, its declarations at namespace scope. Any other name is found in a block or a class, which
    # no other file can change.
    found: dict[str, list[Entity]]
    types: set[str]
    macros: set[Entity]
    by_name: dict[str, list[Entity]]
    directives: set[str]


class Sources:
    def __init__(self, root: Path, c_library: set[str]) -> None:
        self.root, self.c_library = root, c_library
        self.cache: dict[str, Names] = {}
        self.headers: dict[str, list[str]] = {}
        self.reader = Path(__file__).with_name("names.py").read_bytes()

    def names(self, path: str) -> Names:
        if path not in self.cache:
            self.cache[path] = self.stored_names(path)
        return self.cache[path]

    def stored_names(self, path: str) -> Names:
        """All presets and the linter share what was read from a file, behind a digest of the file and its reader."""
        text = (self.root / path).read_bytes()
        digest, stored = hashlib.sha256(self.reader + text).digest(), self.root / "build/names" / f"{path}.pickle"
        if stored.exists() and (data := stored.read_bytes()).startswith(digest):
            names: Names = pickle.loads(data[len(digest) :])
            return names
        names = read_names(path, text.decode())
        stored.parent.mkdir(parents=True, exist_ok=True)
        partial = stored.with_suffix(f".{os.getpid()}")
        partial.write_bytes(digest + pickle.dumps(names))
        partial.replace(stored)
        return names

    def with_headers(self, path: str) -> list[str]:
        found = [path]
        for file in found:
            if file not in self.headers:
                quoted = [include[1:-1] for include in self.names(file).includes if include.startswith('"')]
                self.headers[file] = [header for header in quoted if (self.root / header).is_file()]
            found += [header for header in self.headers[file] if header not in found]
        return found

    def private_names(self, path: str) -> set[str]:
        """The local names whose every appearance is the file's own, so that a macro can replace them without changing a meaning."""
        own = self.names(path)
        private = own.local - own.qualified - self.c_library - FOUND_BY_ARGUMENT - CALLED_BY_LIBRARIES
        private -= {entity.name for entity in own.declared if entity.owner != path}
        for header in self.with_headers(path)[1:]:
            private = private - self.names(header).words
        return {name for name in private if not name.isupper()}

    def source(self, path: str) -> Source:
        own, files = self.names(path), [self.names(file) for file in self.with_headers(path)]
        private = self.private_names(path)
        visible = {entity for file in files for entity in file.declared if entity.name not in private}
        by_name: dict[str, list[Entity]] = {}
        for entity in visible:
            by_name.setdefault(entity.name, []).append(entity)
        found = {name: by_name[name] for name in own.used & by_name.keys()}
        for name in own.used & (self.c_library | FOUND_BY_ARGUMENT):
            found[name] = [*found.get(name, []), Entity(name, "", "library", "")]
        return Source(path, own, visible, found, by_name=by_name,
                      types={entity.name for entity in visible | own.declared if entity.signature == "type" or " = Strong < " in entity.signature},
                      macros={entity for entity in visible if entity.signature == "macro"},
                      directives={directive for file in files for directive in file.directives})

    def units(self, paths: list[str], files_max: int = FILES_MAX) -> list[list[str]]:
        """Each file joins the first unit whose files it does not disturb."""
        units: list[list[Source]] = []
        for source in map(self.source, sorted(paths)):
            for unit in units:
                if len(unit) < files_max and all(fit(source, other) for other in unit):
                    unit.append(source)
                    break
            else:
                units.append([source])
        return [[source.path for source in unit] for unit in units]

    def text_of(self, unit: list[str]) -> str:
        """The headers come first, so that none of them sees a file's local names."""
        includes = [include for path in unit if len(unit) > 1 for include in self.names(path).includes]
        lines = [f"#include {each}" for each in dict.fromkeys(includes)]
        files = {file for path in unit for file in self.with_headers(path)}
        declarations = Counter(name for file in files for name in {entity.name for entity in self.names(file).declared})
        for number, path in enumerate(unit):
            clashing = sorted(name for name in self.private_names(path) if declarations[name] > 1)
            lines += [f"#define {name} {name}_of_file{number}" for name in clashing]
            lines += [f'#include "{path}"', *(f"#undef {name}" for name in clashing)]
        return "\n".join([*lines, ""])


def encloses(outer: str, inner: str) -> bool:
    return not outer or f"{inner}::".startswith(f"{outer}::")


def searches(source: Source, namespace: str) -> bool:
    """Whether a lookup of the file can reach the namespace other than through a function's arguments."""
    last = namespace.split("::")[-1]
    return not last or last in source.own.words or any(last in directive for directive in source.directives)


def could_win(added: Entity, first: Source, second: Source) -> bool:
    """Whether a declaration that only `first` sees could win a lookup of `second`, or make one ambiguous."""
    rivals = second.found[added.name]
    if not added.is_function:
        is_same_alias = added.signature.startswith("alias") and all(rival.signature == added.signature for rival in rivals)
        is_hidden = not second.directives and all(rival.namespace.rstrip(":").startswith(f"{added.namespace}::") for rival in rivals)
        return searches(second, added.namespace) and not is_same_alias and not is_hidden
    # No argument has a class that its file does not know. Such an overload is harmless unless it hides the others.
    required = added.signature.split(",")[0].split()
    if not any(word in first.types and word not in second.by_name for word in required):
        return True
    hides_none = all(rival.is_function and encloses(added.namespace, rival.namespace) and (rival.owner or not added.owner) for rival in rivals)
    return searches(second, added.namespace) and (added.name in second.own.untyped or not hides_none)


def disturbs(first: Source, second: Source) -> bool:
    if any(macro.name in second.own.words for macro in first.macros - second.macros):
        return True
    added = (entity for name in second.found for entity in first.by_name.get(name, []) if entity not in second.visible)
    return any(could_win(entity, first, second) for entity in added)


def fit(first: Source, second: Source) -> bool:
    defined_twice = [e for e in first.own.declared & second.own.declared if not e.signature.startswith("alias") and e.namespace != "std"]
    if first.own.alone or second.own.alone or defined_twice or first.directives != second.directives:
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
