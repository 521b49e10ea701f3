"""A reader's terminal: one bash in an empty directory, which keeps its variables and jobs between commands.

Closing it ends every process that its commands started.
"""

import os
import re
import select
import shlex
import signal
import socket
import subprocess
import tempfile
import time
from pathlib import Path

from examples import Command, SavedFile, Step

SECONDS_MAX = 120  # for one command, with all its repeats
SHOWN_DIRECTORY = "/srv/demo"  # what the pages call the reader's directory
JOB_NOTICE = re.compile(r"^.*: line \d+: +\d+ Killed .*\n", re.MULTILINE)  # bash's own, at some time after a `kill -9`


class ExampleFailed(Exception):
    pass


def listeners() -> set[str]:
    listing = subprocess.run(["ss", "-Htln"], capture_output=True, check=True, text=True).stdout
    return {line.split()[3] for line in listing.splitlines()}


class Terminal:
    def __init__(self, binary: Path, drivers: Path) -> None:
        self.earlier_listeners = listeners()
        self.scratch = tempfile.TemporaryDirectory(prefix="ringlet-manual-")
        self.directory = Path(self.scratch.name) / "reader"
        installed = self.directory / "build/release"
        installed.mkdir(parents=True)
        (installed / "ringlet").symlink_to(binary)
        for entry in drivers.iterdir():
            (self.directory / entry.name).symlink_to(entry)
        environment = {**os.environ, "PATH": f"{installed}:{os.environ['PATH']}", "GOPROXY": "off"}
        environment = {name: value for name, value in environment.items() if not name.startswith("RINGLET_")}
        self.bash = subprocess.Popen(["bash"], cwd=self.directory, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                     stderr=subprocess.DEVNULL, text=True, start_new_session=True)
        self.commands_run = 0

    def close(self) -> None:
        group = self.bash.pid
        os.killpg(group, signal.SIGKILL)
        self.bash.communicate()
        # The next page needs the same ports.
        deadline = time.monotonic() + SECONDS_MAX
        while listeners() - self.earlier_listeners and time.monotonic() < deadline:
            time.sleep(0.02)
        self.scratch.cleanup()

    def type(self, text: str) -> tuple[int, str]:
        """The exit code, and standard output and error together."""
        assert self.bash.stdin and self.bash.stdout
        self.commands_run += 1
        output = Path(self.scratch.name) / f"output-{self.commands_run}"
        self.bash.stdin.write(f"eval {shlex.quote(text)} </dev/null >{shlex.quote(str(output))} 2>&1; echo $?\n")
        self.bash.stdin.flush()
        if not select.select([self.bash.stdout], [], [], SECONDS_MAX)[0]:
            raise ExampleFailed(f"no end within {SECONDS_MAX} s: {text}")
        return int(self.bash.stdout.readline()), JOB_NOTICE.sub("", output.read_text()).replace(str(self.directory), SHOWN_DIRECTORY)

    def wait_for_node(self, command: Command) -> None:
        """A person takes longer to type the next command than a node takes to start."""
        words = command.text.split()
        address = self.type(f"echo {words[words.index('--listen') + 1]}")[1].strip() if "--listen" in words else "127.0.0.1"
        deadline = time.monotonic() + SECONDS_MAX
        ports = [8080] if "--witness" in words else [9042, 8080]
        if "--mqtt-port" in words:
            ports.append(int(words[words.index("--mqtt-port") + 1]))
        for port in ports:
            while True:
                try:
                    socket.create_connection((address, port), 1).close()
                    break
                except OSError:
                    if time.monotonic() > deadline or self.type("kill -0 $!")[0] != 0:
                        raise ExampleFailed(f"line {command.line}: the node did not start:\n{self.type('tail ./*.log')[1]}") from None
                    time.sleep(0.02)

    def follow(self, step: Step) -> None:
        if isinstance(step, SavedFile):
            (self.directory / step.name).write_text(step.text)
            return
        deadline = time.monotonic() + SECONDS_MAX
        while True:
            code, output = self.type(step.text)
            if code == 0 and step.matches(output):
                break
            if not step.repeats or time.monotonic() > deadline:
                shown = "\n".join(step.shown)
                raise ExampleFailed(f"line {step.line}: $ {step.text}\n--- the page shows\n{shown}\n--- exit code {code}, and it printed\n{output}")
            time.sleep(0.2)
        if step.starts_node:
            self.wait_for_node(step)
