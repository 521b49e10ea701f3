"""Who may include whom. The table is the link lists of CMakeLists.txt: one place says both."""

import re
from fnmatch import fnmatch

from tree import Rule, blank_non_code

FOLDER = re.compile(r"ringlet_folder\(([^\s)]+)([^)]*)\)")
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.MULTILINE)

# Headers of linked libraries: the target that a folder must link to include them.
LINKED = {"sqlite3.h": "thirdparty::sqlite", "lz4": "thirdparty::lz4", "liburing": "thirdparty::uring",
          "snappy": "thirdparty::snappy", "zlib.h": "thirdparty::zlib", "zstd": "thirdparty::zstd",
          "mbedtls/": "thirdparty::mbedtls", "psa/": "thirdparty::mbedtls", "sodium": "thirdparty::sodium", "llhttp.h": "thirdparty::llhttp",
          "ares.h": "thirdparty::cares"}

# Header-only libraries: the folders whose work they are. cli/ and tests/ assemble and may include all of them. JSON's is included by way
# of a header of ours, which is then as heavy.
JSON = "core/base/json.h"
TOML = "net/admin/setup/toml.h"
ASIO = "net/client/io/asio.h"
ARCHIVES = ("net/admin/rules/archives.h", "net/admin/rules/put.h")
HEADER_ONLY = {"xxhash.h": ("core/base",), "nlohmann/json_fwd.hpp": ("net/admin",), "nlohmann/": (JSON,),
               JSON: ("net/admin", "core/query", "core/data", "core/base/json"), "toml++/": (TOML,), "doctest/": (),
               "cereal/": ARCHIVES[:1], **dict.fromkeys(ARCHIVES, ("net/admin",)),
               "asio/": ("net/client/",), ASIO: ("net/client/",)}

ASSEMBLERS = ("cli/", "tests/")


def folder_table(tree):
    table = {}
    for folder, rest in FOLDER.findall(tree.texts.get("CMakeLists.txt") or ""):
        table[folder] = set(rest.split("LINKS", 1)[1].split()) if "LINKS" in rest else set()
    return table


def folder_of(path, table):
    return max((f for f in table if path.startswith(f + "/")), key=len, default=None)


def below(folder, table):
    """The folders that it links, directly or through others."""
    found, todo = set(), [folder]
    while todo:
        links = (table.get(todo.pop(), set()) & table.keys()) - found
        found |= links
        todo += links
    return found


def includes(tree, path):
    """(line, is_ours, name) of each #include."""
    text = blank_non_code(tree.texts[path])
    for match in INCLUDE.finditer(text):
        yield text[: match.start(1)].count("\n") + 1, match.group(1) == '"', match.group(2)


def check_directions(tree):
    table, found = folder_table(tree), []
    for path in tree.cpp(under="core/") + tree.cpp(under="net/"):
        own = folder_of(path, table)
        if own is None:
            found.append(f"{path}:1: lies in no folder that CMakeLists.txt names")
            continue
        allowed = below(own, table)
        for line, ours, name in includes(tree, path):
            target = folder_of(name, table)
            if ours and target is None:
                found.append(f"{path}:{line}: includes {name}, which is in no library of core/ or net/")
            elif ours and target != own and target not in allowed:
                found.append(f"{path}:{line}: {own} may not include {target} (CMakeLists.txt does not link it)")
    return found


def check_acyclic(tree):
    table, done, found = folder_table(tree), set(), []

    def visit(folder, trail):
        if folder in trail:
            found.append("CMakeLists.txt:1: folders link in a circle: " + " -> ".join([*trail, folder]))
        elif folder not in done:
            for below in sorted(table.get(folder, ())):
                visit(below, [*trail, folder])
            done.add(folder)

    for folder in table:
        visit(folder, [])
    return found


def check_features_on_top(tree):
    """Whatever CMakeLists.txt links."""
    return [f"{path}:{line}: includes {name}, but features sit above the rest of core/: use a hook of core/node/early_feature.h"
            for path in tree.cpp(under="core/") if not path.startswith("core/features/")
            for line, _, name in includes(tree, path) if name.startswith("core/features/")]


def check_top_folders_acyclic(tree):
    """A listing of core/ shows the layers only if no two of its folders link each other through their subfolders."""
    table, top = folder_table(tree), {}
    for folder, links in table.items():
        name = "/".join(folder.split("/")[:2])
        top.setdefault(name, set()).update({"/".join(link.split("/")[:2]) for link in links} - {name})
    return [f"CMakeLists.txt:1: {name} links itself through another top folder" for name in sorted(top) if name in below(name, top)]


def check_libraries(tree):
    table, found = folder_table(tree), []
    for path in tree.cpp(under="core/") + tree.cpp(under="net/"):
        own = folder_of(path, table)
        for line, ours, name in includes(tree, path):
            linked = next((t for prefix, t in LINKED.items() if name.startswith(prefix)), None)
            homes = next((h for prefix, h in HEADER_ONLY.items() if name.startswith(prefix)), None)
            if linked and linked not in table.get(own, ()):
                found.append(f"{path}:{line}: {own} does not link {linked}, so it may not include <{name}>")
            if homes is not None and not path.startswith(homes or ("nowhere",)):
                found.append(f"{path}:{line}: <{name}> belongs to {', '.join(homes) or 'cli and tests'}")
    return found


def check_heavy_headers(tree):
    heavy = (*LINKED, *HEADER_ONLY)
    return [f"{path}:{line}: <{name}> is heavy: include it in a .cc file only"
            for path in tree.paths(".h") if not path.startswith(("tests/", "toolchains/")) and path not in (JSON, TOML, ASIO, *ARCHIVES)
            for line, _, name in includes(tree, path)
            if name.startswith((*heavy, TOML)) and name != "nlohmann/json_fwd.hpp"]  # which only declares


def check_tests_not_included(tree):
    return [f"{path}:{line}: nothing includes tests/"
            for path in tree.cpp() if not path.startswith("tests/")
            for line, _, name in includes(tree, path) if name.startswith("tests/")]


THREADED = ("std::thread", "tests/unit/os_world.h", "core/os/worker_executor.h", "net/loop/loop_executor.h")


def check_thread_tests(tree):
    """The thread sanitizer runs thread_tests alone: a unit test with real threads has to be one of its sources."""
    sources = re.search(r"ringlet_executable\(thread_tests SOURCES([^)]*?)LINKS", tree.texts.get("CMakeLists.txt") or "")
    globs = sources.group(1).split() if sources else []
    return [f"{path}:1: has threads and is no source of thread_tests (CMakeLists.txt)" for path in tree.cpp(under="tests/unit/")
            if path.endswith("_test.cc") and any(word in tree.texts[path] for word in THREADED)
            and not any(fnmatch(path, glob) for glob in globs)]


RULES = [
    Rule("a folder includes only folders that CMakeLists.txt links it to", check_directions,
         [{"core/base/planted.h": '// x\n#include "core/storage/sstable/sstable.h"\n'},
          {"core/storage/planted.cc": '#include "cli/version.h"\n'},
          {"core/nowhere/planted.cc": "int x;\n"}],
         {"core/storage/planted.cc": '#include "core/base/bytes.h"\n#include <vector>\n'}),
    Rule("folders link in one direction", check_acyclic,
         [{"CMakeLists.txt": "ringlet_folder(core/base LINKS core/env)\nringlet_folder(core/env LINKS core/base)\n"}]),
    Rule("nothing below the features includes them", check_features_on_top,
         [{"core/node/planted.cc": '#include "core/features/uplink/uplinks.h"\n'}],
         {"core/features/rollup/planted.cc": '#include "core/features/retention/retention.h"\n'}),
    Rule("the top folders of core are layers", check_top_folders_acyclic,
         [{"CMakeLists.txt": "ringlet_folder(core/a/x LINKS core/b)\nringlet_folder(core/b LINKS core/a/y)\n"}]),
    Rule("a library is included only where it belongs", check_libraries,
         [{"core/cql/planted.cc": "#include <sqlite3.h>\n"}, {"net/http/planted.cc": "#include <nlohmann/json.hpp>\n"},
          {"core/storage/planted.cc": '#include "core/base/json.h"\n'}, {"core/env/planted.cc": "#include <toml++/toml.h>\n"},
          {"net/cql/planted.cc": "#include <doctest/doctest.h>\n"}, {"core/os/planted.cc": "#include <asio/io_context.hpp>\n"}],
         {"net/cql/planted.cc": "#include <lz4.h>\n"}),
    Rule("heavy headers stay in .cc files", check_heavy_headers,
         [{"net/cql/planted.h": "// x\n#include <lz4.h>\n"}, {"core/storage/metadata/planted.h": "// x\n#include <sqlite3.h>\n"},
          {"net/http/planted.h": '// x\n#include "core/base/json.h"\n'}]),
    Rule("nothing includes tests", check_tests_not_included,
         [{"cli/planted.cc": '#include "tests/sim/sim_disk.h"\n'}]),
    Rule("unit tests with real threads run under the thread sanitizer", check_thread_tests,
         [{"tests/unit/cql/planted_test.cc": "// x\nstd::thread t;\n"}], {"tests/unit/os/innocent_test.cc": "// x\nstd::thread t;\n"}),
]
