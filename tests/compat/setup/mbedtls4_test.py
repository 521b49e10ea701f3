"""Compiles every object that includes mbedTLS against 4.1, and links the unit tests and tests/bench/tls_peer.cc with them."""

import contextlib
import functools
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

from suite import ROOT, Folder, Outcome, Skip, done, host_sysroot, run_all, test

BUILD, LIBRARY = ROOT / "build/release", Path(os.environ["RINGLET_MBEDTLS4"])
RELINKED = ROOT / "build/tests/mbedtls4"
ONE_THREAD = "*/transport/tls_channel*,*/transport/tls_names*,*/transport/tls_transfer*,*/certificate_test*,*/crypto/*,*/site_setup_test*,*/password_hash_test*"
P256, SERVER = "ec -pkeyopt ec_paramgen_curve:P-256", "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE"


def shell(command: str, folder: Path = BUILD) -> str:
    return done(Outcome(subprocess.run(command, shell=True, cwd=folder, capture_output=True, text=True, check=False))).out


def users_of_library() -> list[str]:
    objects = re.findall(r"^\S+\.o$", shell("ninja -t inputs ringlet unit_tests tls_peer"), re.MULTILINE)
    listed = shell("ninja -t deps " + " ".join(objects)).split("\n\n")
    return [block.split(":")[0] for block in listed if re.search("/usr/include/(mbedtls|psa)/", block)]


@functools.cache
def relinked() -> Path:
    if not (LIBRARY / "lib/libmbedtls.a").exists():
        raise Skip("this machine has no micromamba for amd64 to install mbedTLS 4.1")
    shutil.rmtree(RELINKED, ignore_errors=True)
    RELINKED.mkdir(parents=True)
    commands = {re.search(r" -o (\S+)", each["command"])[1]: each["command"] for each in json.loads((BUILD / "compile_commands.json").read_text())}
    replaced = {}
    for name in users_of_library():
        compiled = RELINKED / name
        compiled.parent.mkdir(parents=True, exist_ok=True)
        shell(f"{commands[name]} -isystem {LIBRARY}/include -MD -MF {compiled}.d -o {compiled}")
        assert not re.search(f"{host_sysroot()}/usr/include/(mbedtls|psa)/", Path(f"{compiled}.d").read_text()), f"{name} needs a header of 3.6"
        if (archive := f"lib{Path(name).parts[1].removesuffix('.dir')}.a").startswith("libringlet_"):
            if archive not in replaced:
                replaced[archive] = shutil.copy(BUILD / archive, RELINKED)
            shell(f"llvm-ar-19 r {replaced[archive]} {compiled}")
        else:
            replaced[name] = compiled
    for program in ("unit_tests", "tls_peer"):
        link = re.sub(r"\S*--wrap=\S*", "", re.sub(r"-Xlinker (?=--wrap=)", "", shell(f"ninja -t commands -s {program}")))
        link = re.sub(r"\S+/(libmbed\w+\.a)", rf"{LIBRARY}/lib/\1", link).replace(f"-o {program}", f"-o {RELINKED}/{program}")
        shell(" ".join(str(replaced.get(word.removeprefix(f"{BUILD}/"), word)) for word in link.split()))
    return RELINKED


def start_peer(folder: Path, role: str, file: Path, end: socket.socket) -> subprocess.Popen[str]:
    with end:
        return subprocess.Popen([folder / "tls_peer", role, file], stdin=end, stdout=end, stderr=subprocess.PIPE, text=True)


def complaint_about_openssl(ca: str, server: str, version: ssl.TLSVersion) -> str:
    """What the client with 4.1 says about a server whose CA and certificate have these options. It is empty if a record has passed."""
    with Folder() as folder:
        shell(f"openssl req -x509 -nodes -subj /CN=ca -keyout ca.key -out ca.pem -newkey {ca} && "
              f"openssl req -x509 -nodes -subj /CN=s -keyout key -out own -CA ca.pem -CAkey ca.key {SERVER} -newkey {server}", folder)
        context, (ours, theirs) = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), socket.socketpair()
        context.minimum_version = context.maximum_version = version
        context.load_cert_chain(folder / "own", folder / "key")
        client = start_peer(relinked(), "client", folder / "ca.pem", theirs)
        with contextlib.suppress(OSError), context.wrap_socket(ours, server_side=True) as secure:
            secure.sendall(secure.recv(5))
        return client.communicate(timeout=60)[1]


@test
def one_thread() -> None:
    """the tests of TLS, certificates, hashes and signatures pass with 4.1"""
    assert int(re.search(r"test cases: +(\d+)", shell(f"{relinked()}/unit_tests --source-file='{ONE_THREAD}'"))[1]) > 25


@test
def between_versions() -> None:
    """each version is the server for the other, with keys and certificates that either has made"""
    for issuer in (BUILD, relinked()):
        with Folder() as folder:
            shell(f"{issuer}/tls_peer issue {folder}")
            for server, client in ((BUILD, relinked()), (relinked(), BUILD)):
                one, other = socket.socketpair()
                peers = start_peer(server, "server", folder / "server.pem", one), start_peer(client, "client", folder / "ca.pem", other)
                assert [(peer.communicate(timeout=60)[1], peer.returncode) for peer in peers] == [("", 0)] * 2


@test
def real_certificates() -> None:
    """with 4.1, a client reaches OpenSSL's servers, and names what it cannot read"""
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        for ca, server, words in ((P256, P256, ""), ("rsa:2048", P256, ""), (P256, "ed25519", "Ed25519"), ("ed25519", P256, "Ed25519"),
                                  (f"{P256} -addext 'nameConstraints=critical,permitted;DNS:plant.test'", P256, "name constraints"),
                                  (P256, f"{P256} -addext certificatePolicies=critical,1.2.3.4", "policies"),
                                  (P256, f"{P256} -addext extendedKeyUsage=clientAuth", "purpose")):
            said = complaint_about_openssl(ca, server, version)
            assert words in said if words else not said, (ca, server, version, said)


@test
def costs() -> None:
    """the two programs have different libraries; their costs are printed"""
    lines = [shell(f"{folder}/tls_peer cost") for folder in (BUILD, relinked())]
    print(*lines, sep="", end="")
    assert lines[0].startswith("mbedTLS 3.6.") and lines[1].startswith("mbedTLS 4.1."), lines


run_all()
