"""Tests of the scripts that CI's verdict depends on: the schedule, the unity build's grouping, the linters' exemptions and the chart."""

import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / folder) for folder in ("tests/compat", "tests/tidy/lint", "toolchains/unity")]
from exempt import listed_paths  # noqa: E402
from suite import Folder, run_all, test  # noqa: E402
from units import Sources  # noqa: E402

PASSES = "echo 2 passed, 0 failed"


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)


def make_repository(folder, groups, build="true"):
    """A repository with these groups, each {"name level lane minutes needs": script}."""
    scripts = {f"tests/groups/{line.split()[0]}.sh": script for line, script in groups.items()}
    write(folder, {name: f"#!/bin/bash\n{script}\n" for name, script in {**scripts, "toolchains/build.sh": build}.items()})
    write(folder, {"tests/groups.txt": "\n".join(groups), "tests/skips.txt": "# a comment\n\nno such device\noutside CI: no mounts\n"})
    for name in ("schedule.py", "outcome.py", "release.py"):
        shutil.copy(ROOT / "tests" / name, folder / "tests")
    shutil.copy(ROOT / "toolchains/files.sh", folder / "toolchains")


def run_schedule(folder, *names, ci=""):
    run = subprocess.run([sys.executable, "-B", "tests/schedule.py", *names], cwd=folder, env={**os.environ, "CI": ci},
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
    return run.returncode, run.stdout.splitlines()[-1], run.stdout


def scheduled(groups, build="true", ci=""):
    with Folder() as folder:
        make_repository(folder, groups, build)
        return run_schedule(folder, ci=ci)


@test
def release_resumes():
    """a release check runs the long groups with their settings, repeats only what has not passed, and starts over after an edit"""
    with Folder() as folder:
        make_repository(folder, {"a long alone 1 -": f"echo a $SIZE >>build/ran; {PASSES}", "quick main timed 1 -": "exit 1",
                                 "b long alone 1 -": f"echo b >>build/ran; {PASSES}; [ -e build/repaired ]"})
        write(folder, {"tests/release.txt": "a timed SIZE='very small'\nb alone\n", ".gitignore": "build\n"})
        subprocess.run(["git", "init", "--quiet"], cwd=folder, check=True)
        assert run_schedule(folder, "release")[:2] == (1, "4 passed, 1 failed, 0 skipped")
        write(folder, {"build/repaired": ""})
        assert run_schedule(folder, "release")[:2] == (0, "4 passed, 0 failed, 0 skipped")
        assert (folder / "build/ran").read_text() == "a very small\nb\nb\n"
        write(folder, {"source.cc": "", "build/ran": ""})
        assert run_schedule(folder, "release")[0] == 0 and (folder / "build/ran").read_text() == "a very small\nb\n"
        write(folder, {"tests/release.txt": "a timed\n"})
        code, last, _ = run_schedule(folder, "release")
        assert code == 1 and last.endswith("Add or remove: b"), last


@test
def levels():
    """each level runs only its own groups, and of them only the deep one resumes, also without a git repository"""
    with Folder() as folder:
        make_repository(folder, {f"{name} {level} timed 1 -": f"echo {name} >>build/ran; {PASSES}; [ {name} != d ]"
                                 for name, level in zip("abcde", ("main", "ci", "deep", "deep", "long"), strict=True)})
        write(folder, {".gitignore": "build\n"})
        codes = [run_schedule(folder, *level)[0] for level in 2 * ([], ["ci"], ["deep"])]
        assert codes == [0, 0, 1, 0, 0, 1] and (folder / "build/ran").read_text().split() == list("abcdabd"), codes


@test
def release_overlaps():
    """a release check runs the groups of devices beside the others"""
    with Folder() as folder:
        make_repository(folder, {f"{own} long alone 1 -": f"touch build/{own}; until [ -e build/{other} ]; do sleep 0.1; done; {PASSES}"
                                 for own, other in ("ab", "ba")})
        write(folder, {"tests/release.txt": "a devices\nb timed\n", ".gitignore": "build\n"})
        subprocess.run(["git", "init", "--quiet"], cwd=folder, check=True)
        assert run_schedule(folder, "release")[:2] == (0, "4 passed, 0 failed, 0 skipped")


@test
def release_is_complete():
    """every long group has a short form for the release check"""
    rows = {name: [line.split() for line in (ROOT / "tests" / name).read_text().splitlines() if not line.startswith("#")]
            for name in ("groups.txt", "release.txt")}
    assert {row[0] for row in rows["groups.txt"] if row[1] == "long"} == {row[0] for row in rows["release.txt"]}


@test
def share_of_cases():
    """RINGLET_EVERY runs one test case in N"""
    with Folder() as folder:
        write(folder, {"cases": '#!/bin/bash\necho "filters: 12"; echo "[doctest] test cases: 1 | 1 passed | 0 failed"\n'})
        run = subprocess.run([ROOT / "tests/spread.py", folder / "cases"], env={**os.environ, "RINGLET_EVERY": "4"}, capture_output=True, text=True)
    assert run.stdout.endswith("3 passed, 0 failed\n"), run


@test
def skips():
    """a listed skip is counted and printed, and any other fails the run"""
    code, last, out = scheduled({"a main timed 1 -": f"echo SKIPPED: x: no such device; {PASSES}"})
    assert (code, last) == (0, "2 passed, 0 failed, 1 skipped") and "--- skipped\na: x: no such device" in out, out
    code, last, out = scheduled({"a main timed 1 -": f"echo SKIPPED: x: the server does not trace; {PASSES}"})
    assert (code, last) == (1, "2 passed, 1 failed, 1 skipped"), out


@test
def skips_in_ci():
    """a skip for lack of a mount passes on a developer's machine and fails in CI"""
    groups = {"a main timed 1 -": f"echo SKIPPED: x: no mounts; echo SKIPPED: y: no such device; {PASSES}"}
    assert scheduled(groups)[:2] == (0, "2 passed, 0 failed, 2 skipped")
    assert scheduled(groups, ci="true")[:2] == (1, "2 passed, 1 failed, 2 skipped")


@test
def caller_environment():
    """a test gets neither the caller's credentials and client settings, nor the signals that nohup ignores"""
    names = ["AWS_ACCESS_KEY_ID", "RINGLET_PROFILE", "RINGLET_CLI_HOST", "NOTIFY_SOCKET"]
    script = "source tests/lib.sh; env"
    run = subprocess.run(["bash", "-ec", script], cwd=ROOT, env={**os.environ, **dict.fromkeys(names, "x")}, capture_output=True, text=True)
    seen = dict(line.partition("=")[::2] for line in run.stdout.splitlines())
    assert not seen.keys() & set(names) and "127.0.0.1" in seen["no_proxy"].split(","), run
    child = "import subprocess, suite; print(subprocess.run(['sh', '-c', 'kill -HUP $$']).returncode)"
    run = subprocess.run(["nohup", sys.executable, "-B", "-c", child], cwd=ROOT / "tests/compat", capture_output=True, text=True)
    assert run.stdout == "-1\n", run


@test
def failures():
    """a group fails if it runs no test, exits with an error or exceeds its limit, and the end of the run names it"""
    code, last, out = scheduled({"empty main timed 1 -": "echo 0 passed, 0 failed", "crashes main idle 1 -": f"{PASSES}; exit 1",
                                 "hangs main timed 0.002 -": "sleep 600", "good main timed 1 -": PASSES, "manual long alone 1 -": "exit 1"})
    assert (code, last) == (1, "4 passed, 3 failed, 0 skipped") and "failed groups: empty crashes hangs\n" in out, out


@test
def hung_case():
    """a test case that hangs is stopped, counted as a failure and located"""
    with Folder() as folder:
        write(folder, {"cases": '#!/bin/bash\n[ "$1" = --count ] || exec sleep 100\necho filters: 1\n'})
        run = subprocess.run([ROOT / "tests/spread.py", folder / "cases"], env={**os.environ, "RINGLET_HANG_SECONDS": "0.1"},
                             capture_output=True, text=True, timeout=60)
    assert run.returncode == 1 and "cases 1 to 1 did not end" in run.stdout and run.stdout.endswith("0 passed, 1 failed\n"), run


@test
def early_end():
    """cases whose process ends early run again one by one with whole stacks, and fail even if they pass then"""
    passes = 'echo "[doctest] test cases: 1 | 1 passed | 0 failed"'
    for second_try, last in ((passes, "1 passed, 1 failed"), ("echo whole stacks; exit 1", "0 passed, 1 failed")):
        with Folder() as folder:
            script = f'[ "$1" != --count ] || exec echo filters: 1\n[[ $ASAN_OPTIONS != *malloc_context_size* ]] || exit 1\n{second_try}\n'
            write(folder, {"cases": f"#!/bin/bash\n{script}"})
            run = subprocess.run([ROOT / "tests/spread.py", folder / "cases"], capture_output=True, text=True, timeout=60)
        assert run.returncode == 1 and run.stdout.endswith(f"{last}\n"), run
        assert ("whole stacks" in run.stdout) == (second_try != passes), run


@test
def empty_suite():
    """a suite that runs no test fails its group"""
    script = "source tests/lib.sh; run_counted echo 3 passed, 0 failed; run_counted echo 0 passed, 0 failed; report"
    run = subprocess.run(["bash", "-ec", script], cwd=ROOT, capture_output=True, text=True)
    assert run.returncode == 1 and run.stdout.endswith("3 passed, 1 failed\n"), run


@test
def broken_build():
    """a failed build fails the groups that need it and shows the compiler's error, and the other groups run"""
    groups = {"a main timed 1 p:x+bad:y": PASSES, "b main idle 1 bad:y": PASSES, "c main timed 1 p:x": PASSES}
    code, last, out = scheduled(groups, build='[ "$1" != bad ] || { echo "y.cc:1: error: wrong"; exit 1; }')
    assert (code, last) == (1, "2 passed, 2 failed, 0 skipped") and "error: wrong" in out.partition("what failed in a")[2], out


@test
def overlap():
    """a build and a background group run beside a foreground group, at a low and the lowest priority"""
    waits = f"until [ -s built ] && [ -s ran ]; do sleep 0.05; done; echo nice $(nice) $(cat built ran); {PASSES}"
    groups = {"front main timed 1 first:x": waits, "back main idle 1 second:y": f"nice >ran; {PASSES}"}
    code, _, out = scheduled(groups, build='[ "$1" = first ] || nice >built')
    assert code == 0 and f"nice {os.nice(0)} {min(19, os.nice(0) + 10)} 19" in out, out


def unit_of(first, second, headers=None):
    """The text of the two files' unit, or None if they stay apart."""
    with Folder() as folder:
        write(folder, {"a.cc": first, "b.cc": second, **(headers or {})})
        sources = Sources(folder, {"timezone"})
        units = sources.units(["a.cc", "b.cc"])
        return sources.text_of(units[0]) if len(units) == 1 else None


def share_a_unit(first, second, headers=None):
    return unit_of(first, second, headers) is not None


def share_the_name_f(first, second, headers):
    text = unit_of(first, second, headers)
    return text is not None and "#define f " not in text


@test
def units_with_private_names():
    """a private name that clashes gets a suffix within its file, unless the file also uses the word for something else"""
    private, calls_f, headers = "static int f(int) { return 0; }", '#include "long.h"\nint b() { return f(1); }', {"long.h": "int f(long);"}
    assert unit_of(private, calls_f, headers) == '#include "long.h"\n#define f f_of_file0\n#include "a.cc"\n#undef f\n#include "b.cc"\n'
    for first in ('#include "long.h"\n' + private, private + " int a(S s) { return s.f; }", private + " int f(char) { return 0; }"):
        assert not share_a_unit(first, calls_f, headers), first


@test
def units_that_fit():
    """files share a unit although they use one header, one alias, or one name for different members and locals"""
    header = {"h.h": "struct S { int size(); };\nint shared(int count, S s = {});\n"}
    first = '#include "h.h"\nnamespace { using N = int; int size() { return 1; } }\nint shared(int n, S) { return size(); }\n'
    second = '#include "h.h"\nnamespace { using N = int; }\nint other(S s) { int size = s.size(); return shared(size); }\n'
    assert share_a_unit(first, second, header)


@test
def units_that_do_not_fit():
    """files stay apart, or a name is replaced, if one could change what it means in the other"""
    headers = {"long.h": "int f(long);\n", "int.h": "int f(int);\n", "macro.h": "#define f g\n"}
    calls_f = '#include "long.h"\nint b() { return f(1); }\n'
    for first in ("namespace { int f(int) { return 0; } }", "static int f(int) { return 0; }", "int f(int) { return 0; }",
                  '#include "int.h"\n', '#include "macro.h"\n', "#define X 1\n", "using other::f;", "using namespace other;",
                  "namespace { template <class T = A<B, C>> auto f(T) -> int { return 0; } }", "struct f final : Base {};",
                  "constexpr int e = max(1, 2), f = 3;", "enum { e, f };", "int (*f)(int) = nullptr;", "DECLARE(f)\n",
                  "constexpr auto e = [](int) { return 0; };\nconstexpr auto f = e;", "template <> int g<int>() { return 0; }",
                  "S::S() : a{1}, b(2) {}\nstatic int f(int) { return 0; }", "static bool operator<(S, S) { return true; }"):
        assert not share_the_name_f(first, calls_f, headers), first
        assert not share_the_name_f(calls_f, first, headers), first
    assert not share_a_unit("#include <iomanip>\n", "static int quoted(View);\nint b(std::string s) { return quoted(s); }")
    assert not share_a_unit("namespace n { using T = int; }", "namespace n { namespace { using T = long; } T t; }")
    assert not share_a_unit("constexpr int kLimit = 1;", "constexpr int kLimit = 2;")
    assert not share_a_unit("namespace n { int timezone = 1; }", "namespace n { long b() { return timezone; } }")


@test
def units_with_harmless_declarations():
    """files share a unit if a declaration of the same name cannot win any lookup of the other file"""
    member = "struct S { int f(); int b() { return f(); } };"
    assert share_a_unit("static int f() { return 0; }", member)
    assert share_a_unit("namespace { struct A {}; int f(A); }", "namespace { struct B {}; int f(B); }\nint b() { return f(B{}); }")
    assert share_a_unit("namespace x { struct T {}; }", "namespace y { struct T {}; T t; }")


@test
def units_with_an_overload_that_matters():
    """an overload for an unknown class still keeps files apart if it hides a function or makes its address ambiguous"""
    headers = {"long.h": "int f(long);\n"}
    for scope in ("namespace n", "namespace"):
        assert not share_the_name_f(scope + " { struct A {}; int f(A); }", '#include "long.h"\n' + scope + " { int b() { return f(1); } }", headers)
    assert not share_a_unit("struct A {}; int f(A);", '#include "long.h"\nauto b = &f;', headers)
    assert not share_a_unit("struct A {}; int f(A);", "struct B {}; int f(B);\nint b() { return f({}); }")
    assert not share_a_unit("struct A {}; int f(int, A = {});", '#include "long.h"\nint b() { return f(1); }', headers)


@test
def exemptions():
    """only listed paths are exempt from the linters, whatever a file's name is"""
    assert listed_paths("# comment\ncore/a/ one.cc two.cc\ncli/ one.h\n") == {"core/a/one.cc", "core/a/two.cc", "cli/one.h"}


@test
def chart():
    """the manual's chart shows the ratios of its table"""
    subprocess.run([sys.executable, "-B", ROOT / "tests/bench/chart.py", "--check"], check=True)


run_all()
