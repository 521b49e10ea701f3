"""What a node's crash leaves behind, and how its report becomes function names."""

import contextlib
import json
import resource
import signal
import socket
import subprocess
import textwrap

from suite import BINARY, ROOT, Folder, Node, Skip, done, ringlet, test


def crash(node, number):
    """Returns the report that the node printed."""
    assert any(" is ready: " in line for line in node.process.stderr)
    resource.prlimit(node.process.pid, resource.RLIMIT_CORE, (0, 0))
    node.process.send_signal(number)
    report = next(line.strip() for line in node.process.stderr if "; build ID " in line)
    assert node.process.wait(60) == -number and f"received {number.name};" in report, report
    return report


def health(node):
    return json.dumps(json.loads(ringlet("status", "--json", "--http-port", node.http_port).out))


def symbolize(text, symbols=f"{BINARY}.symbols"):
    return subprocess.run([ROOT / "toolchains/symbolize.sh", symbols], input=text, capture_output=True, text=True, check=False)


@test
def crash_is_reported():
    """the start after a fatal signal reports it in the log and in health, and the start after kill -9 reports nothing"""
    with Folder() as folder, Node(folder / "data") as node:
        for number in (signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS, signal.SIGILL, signal.SIGFPE):
            report = crash(node, number)
            node.start()
            assert '"crashed"' in health(node) and report in health(node)
            assert report in done(ringlet("log", "--http-port", node.http_port)).out
        assert any(" is ready: " in line for line in node.process.stderr)
        node.kill()
        assert '"crashed"' not in health(node.start())


@test
def crash_outlives_failed_start():
    """a start that fails keeps the crash report for the next one"""
    with Folder() as folder, Node(folder / "data") as node:
        report = crash(node, signal.SIGSEGV)
        with socket.create_server(("127.0.0.1", node.port)):
            assert ringlet(*node.serve_arguments()).code == 1
        assert report in health(node.start())


@test
def crash_on_full_disk():
    """a crash is stored on a disk that has no free block"""
    with Folder() as folder, contextlib.ExitStack() as cleanup:
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "none", folder], capture_output=True, check=False).returncode != 0:
            raise Skip("this machine does not allow mounting a tmpfs")
        cleanup.callback(subprocess.run, ["umount", folder], check=True)
        node = cleanup.enter_context(Node(folder / "data"))
        assert any(" is ready: " in line for line in node.process.stderr)
        node.process.send_signal(signal.SIGSTOP)  # otherwise it would free its reserve
        with contextlib.suppress(OSError):
            (folder / "filler").write_bytes(bytes(64 << 20))
        resource.prlimit(node.process.pid, resource.RLIMIT_CORE, (0, 0))
        node.process.send_signal(signal.SIGBUS)
        node.process.send_signal(signal.SIGCONT)
        node.process.communicate(timeout=60)
        (folder / "filler").unlink()
        assert "received SIGBUS" in health(node.start())


@test
def crash_is_symbolized():
    """a report becomes function names, also when a mail has wrapped it, but never with another build's symbols"""
    with Folder() as folder, Node(folder / "data") as node:
        report = crash(node, signal.SIGSEGV)
    names = symbolize(report).stdout
    assert "ringlet::" in names and len(names.splitlines()) == report.count(" 0x"), names
    assert symbolize("\r\n> ".join(textwrap.wrap(report, 50))).stdout == names
    for outcome, words in ((symbolize(report.replace("build ID ", "build ID 0")), "use the symbol file of that release"),
                           (symbolize("nothing"), "no crash report"), (symbolize(report, BINARY), "has no symbols")):
        assert outcome.returncode == 1 and words in outcome.stderr, outcome
