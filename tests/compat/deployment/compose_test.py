"""The shipped Compose file, as Docker Compose reads it. Its services run as processes (container.py)."""

import json
import shutil
from pathlib import Path

from container import RELEASE, Container, Image
from lan import Lan, new_lab, run
from ring_client import RingClient, request, wait_until, write_secrets
from suite import run_all, test


@test
def up_down_up() -> None:
    """The services form a ring, pass their health checks, and keep their rows when they are recreated at other addresses"""
    with new_lab() as lab:
        (lab.folder / "secrets").mkdir(0o700)
        write_secrets(lab.folder / "secrets", 0o440)
        for secret in (lab.folder / "secrets").iterdir():
            shutil.chown(secret, group=10001)
        project = json.loads(run("docker-compose", "-f", shutil.copy(RELEASE / "ringlet-compose.yaml", lab.folder), "config", "--format", "json"))
        lan, image, client = Lan(lab), Image(lab), RingClient(lab.folder)
        lan.start_router("10.76.1")
        for volume in project["volumes"]:
            run("cp", "-a", image.root / "data", lab.folder / volume)

        def start(name: str) -> Container:
            service, container = project["services"][name], Container(lan, image, name)
            assert service["image"] == image.tag
            container.add_file("/etc/resolv.conf", f"nameserver {lan.subnet}.1\noptions ndots:0\n")
            for volume in service["volumes"]:
                container.mount(lab.folder / volume["source"], volume["target"], "rw")
            for secret in service["secrets"]:
                container.mount(Path(project["secrets"][secret["source"]]["file"]), secret["target"])
            container.start(service["environment"])
            return container

        def up_and_down() -> set[str]:
            containers = [start(name) for name in project["services"]]
            lan.publish({each.name: each.address for each in containers})  # only now, so the nodes have to wait for DNS
            members = client.wait_for_ring([each.address for each in containers])
            wait_until("every node takes a write", lambda: all(client.write(each.address) for each in containers))
            assert request(containers[0].address, "/api/v1/ring", headers=client.headers | {"Host": "localhost:8080"})[0] == 200
            for each in containers:
                run(*each.inside, *project["services"][each.name]["healthcheck"]["test"][1:])
                client.check_rows(each.address)
            for each in containers:
                each.stop(20)
            lan.publish({})
            return members

        assert up_and_down() == up_and_down()


if __name__ == "__main__":
    run_all()
