"""The build on other hosts and with other versions of packages. Each test changes a copy of toolchains/, or imitates a program of the host."""

import json
import lzma
import os
import re
import shutil
import subprocess

import mbedtls_cases  # noqa: F401 (it registers its tests)
from suite import ROOT, Folder, Outcome, done, host_sysroot, run_all, test

ARCH = host_sysroot().name
BUILD = ROOT / "build/release"
BUILD_INFO = "usr/include/mbedtls/build_info.h"
LIBRARIES = "source toolchains/lib.sh; source toolchains/private_apt.sh; source toolchains/mbedtls.sh"


def bash(script, folder=ROOT, **settings):
    return Outcome(subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=folder, env={**os.environ, **settings},
                                  capture_output=True, text=True, check=False))


def imitate(folder, program, argument, output):
    """Returns a PATH on which the program answers that first argument with that output."""
    (folder / program).write_text(f'#!/bin/sh\n[ "$1" != {argument} ] || exec echo {output}\nexec {shutil.which(program)} "$@"\n')
    (folder / program).chmod(0o755)
    return f"{folder}:{os.environ['PATH']}"


def with_patch_version(header, patch):
    return re.sub(r"0x0306..00", f"0x0306{patch:02X}00", re.sub(r'3\.6\.\d+"', f'3.6.{patch}"', header))


def command_for(target):
    return done(bash(f"ninja -t commands -s {target}", BUILD)).out


def check_tls_tests(link, folder):
    """Links the unit tests with that command, and runs those of TLS."""
    done(bash(link.replace("-o unit_tests", f"-o {folder}/unit_tests"), BUILD))
    ran = done(bash(f"{folder}/unit_tests --source-file='*/transport/tls_*,*/transport/certificate_test*'"))
    assert int(re.search(r"test cases: +(\d+)", ran.out)[1]) > 10, ran


@test
def moved_mirror():
    """a newer package is named and used, a missing suite leaves the pinned mbedTLS, and an old mbedTLS warns and is not released"""
    with Folder() as folder:
        shutil.copytree(ROOT / "toolchains", folder / "toolchains")
        shutil.copy(ROOT / "CMakeLists.txt", folder)
        lock = folder / "toolchains/sysroot.lock"
        lock.write_text(re.sub(r"liblz4-dev_[^_]+", "liblz4-dev_1.9.0-1", lock.read_text()))
        made = done(bash(f"toolchains/sysroot.sh {ARCH}", folder, RINGLET_MBEDTLS_SUITE="missing"))
        assert "using liblz4-dev_" in made.err, made
        sysroot = folder / "build/sysroot" / ARCH
        assert re.search(r"^mbedtls mbedtls_3\.6\.7_source ", (sysroot / ".packages").read_text(), re.MULTILINE)
        (sysroot / BUILD_INFO).write_text(with_patch_version((sysroot / BUILD_INFO).read_text(), 6))
        assert "warning: this build uses mbedTLS 3.6.6" in done(bash(f"toolchains/sysroot.sh {ARCH}", folder)).err
        release = bash(f"toolchains/release.sh {ARCH}", folder, PATH=imitate(folder, "git", "log", "0"))
        assert release.code == 1 and "no release was made" in release.err, release


@test
def unverified_mbedtls():
    """with an unverified version of mbedTLS, the build names it and leaves out the use of private fields, and TLS works"""
    source = "net/transport/tls_internals.cc"
    users = done(bash("grep -rlE 'MBEDTLS_(ALLOW_)?PRIVATE|MBEDTLS_VERSION_NUMBER' cli core net"))
    assert users.out.split() == [source], users
    with Folder() as folder:
        (folder / BUILD_INFO).parent.mkdir(parents=True)
        (folder / BUILD_INFO).write_text(with_patch_version((host_sysroot() / BUILD_INFO).read_text(), 99))
        command = next(each["command"] for each in json.loads((BUILD / "compile_commands.json").read_text()) if each["file"].endswith(source))
        compiled = done(bash(f"{command} -isystem {folder}/usr/include -o {folder}/internals.o", BUILD))
        assert "mbedTLS 3.6.99 is not verified" in compiled.err, compiled
        assert "mbedtls" not in done(bash(f"llvm-nm-19 -u {folder}/internals.o")).out
        first = f"-Wl,--allow-multiple-definition {folder}/internals.o -Wl,--gc-sections"
        check_tls_tests(command_for("unit_tests").replace("-Wl,--gc-sections", first), folder)


@test
def ubuntu():
    """where apt knows no Debian mirror, it is the setting or debootstrap's default"""
    with Folder() as folder:
        path = imitate(folder, "apt-get", "indextargets", "Ubuntu main file:/ubuntu")
        script = f"{LIBRARIES}; debian_mirror"
        assert done(bash(script, PATH=path, RINGLET_DEBIAN_MIRROR="file:/own")).out == "file:/own\n"
        assert re.fullmatch(r"https?://\S+/debian\n", done(bash(script, PATH=path, RINGLET_DEBIAN_MIRROR="")).out)


@test
def arm64_host():
    """on an arm64 host, the preset `release` compiles for arm64, and amd64 is a cross build"""
    with Folder() as folder:
        path = imitate(folder, "dpkg", "--print-architecture", "arm64")
        source = folder / "source"  # with sysroots of its own, because this checkout's may be in use
        shutil.copytree(ROOT / "toolchains", source / "toolchains")
        for entry in ROOT.iterdir():
            if entry.name not in ("toolchains", "build"):
                (source / entry.name).symlink_to(entry)
        done(bash(f"cmake --preset release -B {folder}/build -DRINGLET_UNITY=", source, PATH=path))
        assert set(re.findall(r"--target=(\S+)", (folder / "build/compile_commands.json").read_text())) == {"aarch64-linux-gnu"}
        assert done(bash(f"{LIBRARIES}; preset_of arm64; preset_of amd64", PATH=path)).out.split() == ["release", "amd64"]


@test
def unusable_profile():
    """a stale profile builds without a warning, and a missing or damaged one with a warning that says what to do"""
    with Folder() as folder:
        (folder / "CMakeLists.txt").write_text(f"""
            cmake_minimum_required(VERSION 3.25...4.4)
            project(ringlet CXX)
            include({ROOT}/toolchains/cmake/profile.cmake)
            add_compile_options(-Werror)
            add_executable(ringlet main.cc)
            ringlet_profile()""")
        (folder / "main.cc").write_text("int main(int count, char** words) { while (count > 1 && *words[--count] != 0) {} return count - 1; }")
        packed = (ROOT / "toolchains/ringlet.profdata.xz").read_bytes()
        profiles = {"stale": packed, "cut": packed[:len(packed) // 2], "empty": b"", "text": lzma.compress(b"no profile"), "missing": None}
        for name, content in profiles.items():
            if content is not None:
                (folder / f"{name}.xz").write_bytes(content)
            built = done(bash(f"cmake -G Ninja -B {name} -DCMAKE_BUILD_TYPE=Release -DRINGLET_PGO_FILE={folder}/{name}.xz && ninja -vC {name} && {name}/ringlet",
                              folder, CXX="clang++-19"))
            assert ("-fprofile-use" in built.out) == (name == "stale"), built
            assert built.err == "" if name == "stale" else "tests/bench/training/run.sh" in built.err, built


run_all()
