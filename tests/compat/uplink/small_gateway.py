"""A gateway process on a 64 MiB disk of its own, whose clock can step while the machine's stays as it is."""

import json
import os
import platform
import shutil
import signal
import subprocess
import threading
import urllib.request

from answers import until
from free_port import free_port
from suite import BINARY, Skip, done, ringlet

DISK_BYTES = 64 << 20


class SmallGateway:
    """`with SmallGateway(folder) as gateway:` mounts the disk and starts the node. A failure prints the end of its log."""

    def __init__(self, folder):
        self.disk, self.log, self.clock = folder / "disk", folder / "log", folder / "clock"
        self.port, self.http_port = free_port(), free_port()
        self.process, self.table_folder = None, None
        self.kills = self.clock_steps = self.peak_disk_bytes = self.peak_table_bytes = 0
        self.ends, self.meter = threading.Event(), threading.Thread(target=self.measure, daemon=True)

    def __enter__(self):
        self.disk.mkdir()
        mount = ["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "ringlet", self.disk]
        if os.environ.get("RINGLET_OWN_MOUNTS", "0") == "0" or subprocess.run(mount, capture_output=True, check=False).returncode != 0:
            raise Skip("this machine does not allow mounting a tmpfs")
        self.meter.start()
        try:
            self.start()
        except BaseException as error:
            self.__exit__(type(error))
            raise
        return self

    def __exit__(self, kind, *_):
        self.ends.set()
        self.meter.join()
        self.kill()
        if kind:
            sizes = subprocess.run(["du", "-k", "-d2", self.disk / "data"], capture_output=True, text=True, check=False).stdout
            print(f"{sizes}--- the gateway's log ends:\n{self.log.read_text(errors='replace')[-4000:]}", flush=True)
        subprocess.run(["umount", "--lazy", self.disk], check=True)

    def start(self, clock_can_step=False):
        """faketime cannot reach into a static binary, but it can into qemu, through which that binary then reads the time."""
        command = [BINARY, "serve", "--data", self.disk / "data", "--cql-port", self.port, "--http-port", self.http_port,
                   "--peer-port", free_port(), "--memory", "64M", "--shards", "1"]
        environment = dict(os.environ)
        if clock_can_step:
            self.clock.write_text("+0")
            library = subprocess.check_output(["faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD"], text=True).strip()
            environment.update(LD_PRELOAD=library, FAKETIME_TIMESTAMP_FILE=str(self.clock), FAKETIME_CACHE_DURATION="1",
                               FAKETIME_DONT_FAKE_MONOTONIC="1")
            command.insert(0, f"qemu-{platform.machine()}")
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*map(str, command)], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
        until("the gateway serves", self.serves, seconds=120)

    def serves(self):
        assert self.process.poll() is None, f"the gateway has exited with {self.process.returncode}"
        return ringlet("cql", "127.0.0.1", self.port, "-e", "SELECT key FROM system.local").code == 0

    def kill(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGKILL)
            self.process.wait()
            self.kills += 1

    def step_clock(self, seconds_ahead):
        written = self.clock.with_suffix(".new")
        written.write_text(f"{seconds_ahead:+d}")
        written.replace(self.clock)
        self.clock_steps += 1

    def command(self, *words):
        return ringlet(*words, "--http-port", self.http_port)

    def ask(self, *words):
        return json.loads(done(self.command(*words, "--json")).out)

    def findings(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.http_port}/api/v1/health", timeout=60) as answer:
            return json.load(answer)["findings"]

    def measure(self):
        """Files come and go while they are listed, so a size counts only if the listing is the same afterwards."""
        while not self.ends.wait(0.02):
            self.peak_disk_bytes = max(self.peak_disk_bytes, shutil.disk_usage(self.disk).used)
            try:
                files = set(self.table_folder.iterdir()) if self.table_folder else set()
                size = sum(file.stat().st_size for file in files)
                if files and files == set(self.table_folder.iterdir()):
                    self.peak_table_bytes = max(self.peak_table_bytes, size)
            except FileNotFoundError:
                continue
