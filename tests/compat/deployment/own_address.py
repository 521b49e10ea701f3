"""Which address a member takes when its own name resolves wrongly. identical_test.py runs this test."""

from lan import kill, new_lab
from ring_client import request, wait_until, write_secrets
from suite import BINARY, done, ringlet, test

ADDRESS = "127.0.0.10"
WRONG_RECORDS = {"": b"does not resolve", "192.0.2.7 db-0": b"does not have", "127.0.1.1 db-0": b"cannot reach"}


@test
def wrong_own_record() -> None:
    """While its own name is missing, stale or Debian's placeholder, a new member waits and an old one keeps its address"""
    with new_lab() as lab:
        write_secrets(lab.folder)
        hosts, servers, password = lab.folder / "hosts", lab.folder / "servers", lab.folder / "admin-password"
        for source, target in ((hosts, "/etc/hosts"), (servers, "/etc/resolv.conf")):
            source.touch()
            lab.mount(source, target)
        serve = [BINARY, "serve", "--data", lab.folder / "data", "--listen", "0.0.0.0", "--http-listen", ADDRESS, "--advertise-name", "db-0",
                 "--members", "db-0", "--ring-secret-file", lab.folder / "ring-secret", "--admin-password-file", password]

        def wait_for(words: bytes) -> None:
            wait_until(f"/readyz says {words!r}", lambda: words in request(ADDRESS, "/readyz")[1])

        node = lab.start("db-0", *serve)
        for record, words in {**WRONG_RECORDS, f"{ADDRESS} db-0": b"true"}.items():
            hosts.write_text(record)
            wait_for(words)
        for record in WRONG_RECORDS:
            kill(node)
            hosts.write_text(record)
            node = lab.start("db-0", *serve)
            wait_for(b"true")
            listed = done(ringlet("ring", "list", "--host", ADDRESS, "--user", "admin", "--password-file", password)).out
            assert ADDRESS in listed and "db-0" in listed, listed
