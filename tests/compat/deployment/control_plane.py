"""A real Kubernetes control plane on the test's own loopback: etcd, the API server and the controllers that a StatefulSet needs."""

import http.client
import json
import secrets
from typing import Any

from lan import Lab, run
from ring_client import ANY_CERTIFICATE, request, wait_until

PORT = 6443
NAMESPACE = "plant"


class ControlPlane:
    def __init__(self, lab: Lab, address: str) -> None:
        self.folder = folder = lab.folder / "kubernetes"
        folder.mkdir()
        token, key = secrets.token_hex(16), folder / "accounts.key"
        self.headers = {"Authorization": f"Bearer {token}"}
        (folder / "tokens").write_text(f"{token},test,test,system:masters\n")
        (folder / "config").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{PORT}", "insecure-skip-tls-verify": True}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": NAMESPACE}}]}))
        run("openssl", "genrsa", "-out", key, 2048)
        lab.start("etcd", "etcd", "--data-dir", folder / "etcd")
        lab.start("apiserver", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", f"--secure-port={PORT}",
                  f"--advertise-address={address}", "--endpoint-reconciler-type=none", f"--cert-dir={folder}", f"--token-auth-file={folder}/tokens",
                  f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}", "--service-account-issuer=https://127.0.0.1",
                  "--service-cluster-ip-range=10.76.9.0/24")
        wait_until("the API server is ready", lambda: request("127.0.0.1", "/readyz", headers=self.headers, port=PORT)[0] == 200)
        lab.start("controllers", "kube-controller-manager", f"--kubeconfig={folder}/config", "--leader-elect=false", "--secure-port=0",
                  "--controllers=statefulset,serviceaccount,disruption,endpoint,pvc-protection")
        self.kubectl("create", "namespace", NAMESPACE)
        self.kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted")

    def kubectl(self, *words: object) -> str:
        return run("kubectl", "--kubeconfig", self.folder / "config", "--cache-dir", self.folder / "cache", *words)

    def call(self, method: str, path: str, body: object = None, group: str = "api/v1") -> dict[str, Any]:
        """A failure is an object of the kind Status."""
        connection = http.client.HTTPSConnection("127.0.0.1", PORT, timeout=60, context=ANY_CERTIFICATE)
        content = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            connection.request(method, f"/{group}/namespaces/{NAMESPACE}/{path}", None if body is None else json.dumps(body),
                               self.headers | {"Content-Type": content})
            return json.load(connection.getresponse())
        finally:
            connection.close()
