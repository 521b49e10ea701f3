"""The shipped StatefulSet under a real control plane, with the manual's kubectl commands. Its pods run as processes (pod_runner.py)."""

import random
import threading
import time
from collections.abc import Callable

from container import RELEASE
from control_plane import ControlPlane
from lan import Lan, new_lab, run
from pod_runner import PodRunner
from ring_client import RingClient, wait_until, write_secrets
from suite import run_all, test


class Load(threading.Thread):
    """Writes at QUORUM through the Service from the moment that it has an endpoint. Like a driver, it tries the other nodes after a failure."""

    def __init__(self, client: RingClient, runner: PodRunner) -> None:
        super().__init__(daemon=True)
        self.client, self.runner, self.stopping = client, runner, threading.Event()
        self.outages = 0

    def run(self) -> None:
        rng = random.Random(1)
        while not self.stopping.wait(0.1):
            addresses = self.runner.serving
            if not any(map(self.client.write, rng.sample(addresses, len(addresses)))) and self.client.acknowledged:
                self.outages += 1

    def stop(self) -> None:
        self.stopping.set()
        self.join()


@test
def stateful_set() -> None:
    """The ring forms, and serves QUORUM without a loss through a rolling update and a lost volume; the budget allows one eviction at a time"""
    with new_lab() as lab:
        lan, client, secrets = Lan(lab), RingClient(lab.folder), lab.folder / "secrets"
        lan.start_router("10.76.1")
        plane = ControlPlane(lab, "10.76.1.1")
        runner = PodRunner(lan, plane)
        secrets.mkdir()
        write_secrets(secrets)
        plane.kubectl("create", "secret", "generic", "ringlet", f"--from-file={secrets}")
        plane.kubectl("apply", "--validate=strict", "--warnings-as-errors", "-f", RELEASE / "ringlet-kubernetes.yaml")
        client.headers["Host"] = "ringlet:8080"
        load = Load(client, runner)
        load.start()
        lab.callback(load.stop)

        def run_until(what: str, holds: Callable[[], object]) -> None:
            def step() -> object:
                time.sleep(1)
                runner.step()
                return holds()
            wait_until(what, step, 600)

        def settle(what: str, new_pods: int) -> set[str]:
            """Returns the IDs of the ring's nodes, which must all be up as soon as Kubernetes takes them for ready."""
            pods, writes = set(runner.containers), len(client.acknowledged)
            run_until(what, lambda: len(set(runner.containers) - pods) == new_pods and
                      set(runner.serving) == {each.address for each in runner.containers.values()})
            states = [node["state"] for address in runner.serving for node in client.nodes(address) if node["address"] == address]
            assert states == ["up"] * 3, states
            run_until("all pods are available", lambda: plane.call("GET", "statefulsets/ringlet", group="apis/apps/v1")["status"]["availableReplicas"] == 3)
            print(f"{what}: {len(client.acknowledged) - writes} writes acknowledged, {load.outages} rejected by all nodes", flush=True)
            assert len(client.acknowledged) > writes and load.outages == 0
            return client.wait_for_ring(runner.serving)

        def evict(name: str) -> int:
            return plane.call("POST", f"pods/{name}/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})["code"]

        members = settle("the first start", 3)
        plane.kubectl("rollout", "restart", "statefulset/ringlet")
        assert settle("the rolling update", 3) == members
        plane.kubectl("delete", "pvc", "data-ringlet-0", "--wait=false")
        assert (evict("ringlet-0"), evict("ringlet-1")) == (201, 429)
        assert len(settle("the lost volume", 1) & members) == 2

        load.stop()
        replaced, *others = sorted(runner.containers.values(), key=lambda each: each.name)
        assert "BEGIN CERTIFICATE" in run(*replaced.inside, "ringlet", "cert", "authority")
        for each in others:
            each.stop(20)
        client.check_rows(replaced.address, "ONE")


if __name__ == "__main__":
    run_all()
