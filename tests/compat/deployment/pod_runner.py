"""Stands in for the scheduler, the kubelet and the cluster's DNS: it runs the control plane's pods as processes, and reports their probes.

Variables, mounts, probes and names all come from the API server, so a mistake in the manifest shows. A container must never exit by itself.
"""

import base64
import os
import re
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from container import Container, Image
from control_plane import NAMESPACE, ControlPlane
from lan import Lan
from ring_client import request

DOMAIN = f"{NAMESPACE}.svc.cluster.local"
Object = dict[str, Any]


def passes(probe: Object, address: str) -> bool:
    assert probe["httpGet"]["scheme"] == "HTTPS"
    return 200 <= request(address, probe["httpGet"]["path"], port=probe["httpGet"]["port"])[0] < 400


class PodRunner:
    def __init__(self, lan: Lan, plane: ControlPlane) -> None:
        self.lan, self.plane, self.image = lan, plane, Image(lan.lab)
        self.containers: dict[str, Container] = {}  # by the pod's UID
        self.failed_probes: dict[str, int] = {}  # of liveness in a row, since the startup probe passed
        self.serving: list[str] = []  # the endpoints of the clients' Service

    def step(self) -> None:
        for pod in self.plane.call("GET", "pods")["items"]:
            name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
            if "deletionTimestamp" in pod["metadata"]:
                if uid in self.containers:
                    self.containers.pop(uid).stop(pod["spec"]["terminationGracePeriodSeconds"])
                self.plane.call("DELETE", f"pods/{name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
            elif uid in self.containers:
                self.probe(pod, self.containers[uid])
            else:
                self.start(pod)
        self.lan.publish({f"{each['hostname']}.ringlet-nodes.{DOMAIN}": each["ip"] for each in self.endpoints("ringlet-nodes")})
        self.serving = [each["ip"] for each in self.endpoints("ringlet")]

    def endpoints(self, service: str) -> list[Object]:
        return [each for subset in self.plane.call("GET", f"endpoints/{service}").get("subsets", []) for each in subset.get("addresses", [])]

    def volume(self, volume: Object, group: int) -> Path | None:
        """A new claim is a new, empty volume. None while the claim is missing or being deleted."""
        secret = volume.get("secret")
        source = self.plane.call("GET", f"secrets/{secret['secretName']}" if secret else f"persistentvolumeclaims/{volume['persistentVolumeClaim']['claimName']}")
        if source["kind"] == "Status" or "deletionTimestamp" in source["metadata"]:
            return None
        folder: Path = self.lan.lab.folder / source["metadata"]["uid"]
        if not folder.exists():
            folder.mkdir()
            os.chown(folder, 0, group)
            folder.chmod(0o2775)
            for key, value in source.get("data", {}).items():
                (folder / key).write_bytes(base64.b64decode(value))
                (folder / key).chmod(volume["secret"]["defaultMode"])
        return folder

    def variables(self, pod: Object, pod_address: str) -> dict[str, str]:
        address = self.plane.call("GET", "services/ringlet")["spec"]["clusterIP"]
        variables = {"RINGLET_SERVICE_HOST": address, "RINGLET_SERVICE_PORT": "9042", "RINGLET_PORT": f"tcp://{address}:9042"}
        fields = {"metadata.name": pod["metadata"]["name"], "metadata.namespace": NAMESPACE, "status.podIP": pod_address}
        for each in pod["spec"]["containers"][0]["env"]:
            if "value" in each:
                variables[each["name"]] = re.sub(r"\$\((\w+)\)", lambda name: variables[name[1]], each["value"])
            else:
                variables[each["name"]] = fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
        return variables

    def start(self, pod: Object) -> None:
        name, spec = pod["metadata"]["name"], pod["spec"]
        [wanted] = spec["containers"]
        assert wanted["image"] == self.image.tag and self.image.config["User"] == "{runAsUser}:{runAsGroup}".format(**spec["securityContext"])
        volumes = {each["name"]: folder for each in spec["volumes"] if (folder := self.volume(each, spec["securityContext"]["fsGroup"]))}
        if len(volumes) < len(spec["volumes"]):
            return
        self.plane.call("POST", f"pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": "machine"}})
        container = self.containers[pod["metadata"]["uid"]] = Container(self.lan, self.image, name)
        container.add_file("/etc/hosts", f"127.0.0.1 localhost\n{container.address} {spec['hostname']}.{spec['subdomain']}.{DOMAIN} {name}\n")
        container.add_file("/etc/resolv.conf", f"nameserver {self.lan.subnet}.1\nsearch {DOMAIN} svc.cluster.local cluster.local\noptions ndots:5\n")
        for mount in wanted["volumeMounts"]:
            container.mount(volumes[mount["name"]], mount["mountPath"], "ro" if mount.get("readOnly") else "rw")
        container.start(self.variables(pod, container.address))

    def probe(self, pod: Object, container: Container) -> None:
        uid, wanted, address = pod["metadata"]["uid"], pod["spec"]["containers"][0], container.address
        assert container.process.poll() is None, f"{container.name} has exited"
        if uid in self.failed_probes or passes(wanted["startupProbe"], address):
            self.failed_probes[uid] = 0 if passes(wanted["livenessProbe"], address) else self.failed_probes.get(uid, 0) + 1
            assert self.failed_probes[uid] < wanted["livenessProbe"]["failureThreshold"], f"{container.name} fails its liveness probe"
        ready = str(uid in self.failed_probes and passes(wanted["readinessProbe"], address))
        if [each["status"] for each in pod["status"].get("conditions", []) if each["type"] == "Ready"] != [ready]:
            condition = {"type": "Ready", "status": ready, "lastTransitionTime": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")}
            self.plane.call("PATCH", f"pods/{container.name}/status",
                            {"status": {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "conditions": [condition]}})
