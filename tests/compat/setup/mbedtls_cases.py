"""Which archive of mbedTLS a build takes, from the real mirror and from one that the test signs. setup_test.py runs these tests."""

import hashlib
import io
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

from suite import ROOT, Folder, Outcome, done, host_sysroot, test

ARCH = host_sysroot().name
CACHE = Path(os.environ.get("RINGLET_DEBS") or Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "ringlet/debs")
PINNED = "mbedtls_3.6.7.orig.tar.bz2"
STOCK_APT = 'apt-get() { command apt-get -o Acquire::Check-Valid-Until=true -o Acquire::Check-Date=true "$@"; }'


def in_copy(folder: Path, script: str, **settings: str) -> Outcome:
    """Runs the script with the functions of a copy of toolchains/, and with apt's stock setting for expired lists."""
    if not (folder / "toolchains").exists():
        shutil.copytree(ROOT / "toolchains", folder / "toolchains")
        (folder / "build/sysroot").mkdir(parents=True)
        (folder / "debs").mkdir()
    start = f"source toolchains/lib.sh; source toolchains/private_apt.sh; source toolchains/mbedtls.sh; debs=$PWD/debs; {STOCK_APT}"
    return Outcome(subprocess.run(["bash", "-euo", "pipefail", "-c", f"{start}; {script}"], cwd=folder, env={**os.environ, **settings},
                                  capture_output=True, text=True, check=False))


def broken_archive(path: Path, version: str) -> Path:
    with tarfile.open(path, "w:bz2") as archive:
        archive.addfile(tarfile.TarInfo(f"mbedtls-{version}/README"), io.BytesIO())
    return path


def sign_mirror(folder: Path, suites: dict[str, list[str]], expired: str = "", unsigned: str = "") -> str:
    """Returns the commands that make a script use this mirror. None of its archives builds."""
    pool, gpg = folder / "mirror/pool/main/m/mbedtls", ["gpg", "--homedir", str(folder), "--batch", "--quiet"]
    pool.mkdir(parents=True)
    subprocess.run([*gpg, "--passphrase", "", "--quick-generate-key", "mirror", "ed25519"], check=True)
    subprocess.run([*gpg, "--output", folder / "keyring.gpg", "--export"], check=True)
    for suite, versions in suites.items():
        (lists := folder / "mirror/dists" / suite / "main/source").mkdir(parents=True)
        listed = ""
        for version in versions:
            archive = broken_archive(pool / f"mbedtls_{version}.orig.tar.bz2", version)
            listed += (f"Package: mbedtls\nBinary: libmbedtls-dev\nVersion: {version}-1\nDirectory: pool/main/m/mbedtls\nChecksums-Sha256:\n"
                       f" {hashlib.sha256(archive.read_bytes()).hexdigest()} {archive.stat().st_size} {archive.name}\n\n")
        (lists / "Sources").write_text(listed)
        (release := lists.parents[1] / "Release").write_text(
            f"Suite: {suite}\nComponents: main\nArchitectures: amd64\nDate: Wed, 01 Jan 2020 00:00:00 UTC\n"
            + "Valid-Until: Wed, 08 Jan 2020 00:00:00 UTC\n" * (suite == expired)
            + f"SHA256:\n {hashlib.sha256(listed.encode()).hexdigest()} {len(listed)} main/source/Sources\n")
        if suite != unsigned:
            subprocess.run([*gpg, "--output", release.with_name("InRelease"), "--clearsign", release], check=True)
    subprocess.run(["gpgconf", "--homedir", folder, "--kill", "gpg-agent"], check=True)
    return "keyring=$PWD/keyring.gpg; export RINGLET_DEBIAN_MIRROR=copy:$PWD/mirror RINGLET_DEBIAN_SECURITY_MIRROR=copy:$PWD/mirror"


def install(folder: Path, setup: str, **settings: str) -> Outcome:
    """Installs mbedTLS into a copy of the sysroot, and prints its version. The pinned archive is not compiled again."""
    in_copy(folder, f"[ -d sysroot ] || cp -a {host_sysroot()} sysroot; rm -rf sysroot/usr/include/mbedtls; cp {CACHE}/mbedtls-{ARCH}-*.tar debs")
    return in_copy(folder, f"{setup}; note_own_mbedtls >&2; install_mbedtls $PWD/sysroot {ARCH}; mbedtls_version sysroot", **settings)


@test
def expired_lists() -> None:
    """with apt's stock settings, the pinned mbedTLS needs no list, and a file with other bytes is refused"""
    with Folder() as folder:
        setup = sign_mirror(folder, {"testing": ["3.6.99"]}, expired="testing")
        broken_archive(folder / "mirror/pool/main/m/mbedtls" / PINNED, "3.6.7")
        forged = install(folder, setup)
        assert forged.code != 0 and "RINGLET_MBEDTLS_SOURCE" in forged.err and "compiling" not in forged.err, forged
        shutil.copy(CACHE / PINNED, folder / "mirror/pool/main/m/mbedtls")
        installed = done(install(folder, setup))
        assert installed.out == "3.6.7\n" and "could not be verified" in installed.err and "3.6.99" not in installed.err, installed


@test
def newest_mbedtls() -> None:
    """when Debian's suites move on, the newest verified 3.6 or 4.1 from 4.1.2 on is tried first, and one that does not build is passed over"""
    with Folder() as folder:
        setup = sign_mirror(folder, {"oldstable": ["3.6.6", "2.28.3"], "stable": ["3.6.10", "4.1.0", "4.1.1"], "testing": ["4.1.2", "4.2.0"],
                                     "stable-security": ["4.1.9"]}, unsigned="stable-security")
        candidates = done(in_copy(folder, f"{setup}; mbedtls_candidates")).out
        assert [line.split()[0] for line in candidates.splitlines()] == ["4.1.2", "3.6.10", "3.6.7", "3.6.6"], candidates
        shutil.copy(CACHE / PINNED, folder / "debs")
        installed = done(install(folder, setup))
        assert installed.out == "3.6.7\n" and "4.1.2 cannot be used" in installed.err and "3.6.10 cannot be used" in installed.err, installed


@test
def own_mbedtls() -> None:
    """RINGLET_MBEDTLS_SOURCE needs no mirror, stays in use without the variable, and never falls back"""
    with Folder() as folder:
        offline = "export RINGLET_DEBIAN_MIRROR=copy:$PWD/missing"
        assert done(install(folder, offline, RINGLET_MBEDTLS_SOURCE=str(CACHE / PINNED))).out == "3.6.7\n"
        assert "using your archive" in done(install(folder, offline)).err
        for wrong, words in ((ROOT / "README.md", "no release of mbedTLS"), (broken_archive(folder / "new.tar.bz2", "3.6.99"), "does not build")):
            outcome = install(folder, offline, RINGLET_MBEDTLS_SOURCE=str(wrong))
            assert outcome.code != 0 and words in outcome.err and not outcome.out, outcome


def mbedtls_from_source() -> None:
    """an archive that compiles but cannot shake hands is refused"""
    with Folder() as folder:
        done(in_copy(folder, f"cmake -E tar xf {CACHE / PINNED}; sed -i 's|^#define MBEDTLS_SSL_PROTO_TLS1_3$||' mbedtls-*/include/mbedtls/mbedtls_config.h;"
                             "cmake -E tar czf new.tar.gz mbedtls-3.6.7"))
        outcome = install(folder, "true", RINGLET_MBEDTLS_SOURCE=str(folder / "new.tar.gz"))
        assert outcome.code != 0 and "failed: mbedtls_ssl_setup" in (folder / f"build/mbedtls-{ARCH}.log").read_text(), outcome


if os.environ.get("RINGLET_LONG"):
    test(mbedtls_from_source)
