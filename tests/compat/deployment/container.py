"""Runs the container image's command as a process, without an engine: as the image's user, in its read-only files, at a new address each time."""

import json
import shutil
import sys
import tarfile
from pathlib import Path

from lan import Host, Lab, Lan, kill, run
from suite import BINARY, ROOT, unpack_layer

RELEASE = ROOT / "toolchains/release"


class Image:
    """Packed as a release does it, and unpacked."""

    def __init__(self, lab: Lab) -> None:
        self.root, packed = lab.folder / "image", lab.folder / "packed"
        run(sys.executable, RELEASE / "oci_image.py", BINARY, "/etc/ssl/certs/ca-certificates.crt", "amd64", "VERSION", 0, lab.folder / "image.tar")
        with tarfile.open(lab.folder / "image.tar") as tar:
            tar.extractall(packed)
        [manifest] = json.loads((packed / "manifest.json").read_text())
        [self.tag] = manifest["RepoTags"]
        self.config = json.loads((packed / manifest["Config"]).read_text())["config"]
        unpack_layer(packed / manifest["Layers"][0], self.root)


class Container(Host):
    def __init__(self, lan: Lan, image: Image, name: str) -> None:
        super().__init__(lan, name)
        self.lab, self.image, self.address = lan.lab, image, f"{lan.subnet}.{10 + self.number}"
        run(*self.enter, "ip", "address", "add", f"{self.address}/24", "dev", "eth0")
        run(*self.enter, "mount", "--bind", "-o", "ro", image.root, image.root)
        self.mount(Path("/proc"), "/proc")

    def mount(self, source: Path, target: str, mode: str = "ro") -> None:
        point = self.image.root / target.lstrip("/")
        (point if source.is_dir() else point.parent).mkdir(parents=True, exist_ok=True)
        point.touch()
        run(*self.enter, "mount", "--bind", "-o", mode, source, point)

    def add_file(self, target: str, text: str) -> None:
        source = self.lab.folder / f"{Path(target).name}-{self.number}"
        source.write_text(text)
        self.mount(source, target)

    def start(self, variables: dict[str, str]) -> None:
        config = self.image.config
        self.inside = [*self.enter, "env", "-i", *config["Env"], *map("=".join, variables.items()),
                       shutil.which("chroot"), f"--userspec={config['User']}", self.image.root]
        self.process = self.lab.start(self.name, *self.inside, *config["Entrypoint"], *config["Cmd"])

    def stop(self, seconds: float) -> None:
        self.process.terminate()
        assert self.process.wait(seconds) == 0, f"{self.name} exited with {self.process.returncode}"
        kill(self.holder)
