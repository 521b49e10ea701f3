#!/usr/bin/env python3
"""oci_image.py BINARY CA_BUNDLE ARCH VERSION SECONDS OUT.tar [for-tests]: a container image with nothing in it but the binary, its settings and the public CAs.

The file is an OCI image layout, and has Docker's manifest beside, so that `podman load` and `docker load` of any age take it. Times in it
are SECONDS since 1970: the same binary makes the same bytes.

With for-tests, it is the image that replaces Cassandra's in a test suite: open to everyone, with `cqlsh`, and without a volume.
"""

import datetime
import gzip
import hashlib
import io
import json
import sys
import tarfile

USER = 10001  # nobody on the host, and the owner of /data
# A file rather than flags, so that RINGLET_SERVE_ variables override it.
SETTINGS = b'data = "/data"\nlisten = "0.0.0.0"\nhttp-listen = "0.0.0.0"\nadvertise = "127.0.0.1"\n'

CONFIG = {
    "User": f"{USER}:{USER}",
    "ExposedPorts": {"9042/tcp": {}, "8080/tcp": {}, "7000/tcp": {}},
    "Env": ["PATH=/usr/bin"],
    "Entrypoint": ["ringlet"],
    "Cmd": ["serve", "--config", "/etc/ringlet.toml"],
    "Volumes": {"/data": {}},
    "StopSignal": "SIGTERM",
}

TEST_SETTINGS = b'data = "/data"\nlisten = "0.0.0.0"\nhttp-listen = "0.0.0.0"\ninsecure-listen = "i-accept-the-risk"\nfor-tests = true\n'
SECOND = 10 ** 9
TEST_CONFIG = {name: value for name, value in CONFIG.items() if name != "Volumes"} | {
    "Healthcheck": {"Test": ["CMD", "cqlsh", "-e", "SELECT key FROM system.local"], "Interval": SECOND, "Timeout": 5 * SECOND, "Retries": 30},
}


def tar_of(entries, seconds):
    """An uncompressed tar of (name, bytes or None for a directory or a str for a link's target, mode, owner)."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as tar:
        for name, data, mode, owner in entries:
            info = tarfile.TarInfo(name)
            info.mode, info.uid, info.gid, info.mtime = mode, owner, owner, seconds
            info.type = tarfile.DIRTYPE if data is None else tarfile.REGTYPE
            if isinstance(data, str):
                info.type, info.linkname, data = tarfile.SYMTYPE, data, None
            info.size = len(data or b"")
            tar.addfile(info, io.BytesIO(data or b""))
    return out.getvalue()


def packed(data):
    return json.dumps(data, sort_keys=True, separators=(",", ":")).encode()


def main(binary, ca_bundle, arch, version, seconds, out, kind=""):
    if kind not in ("", "for-tests"):
        sys.exit(__doc__)
    seconds = int(seconds)
    name, settings, run_config = ("ringlet-for-tests", TEST_SETTINGS, TEST_CONFIG) if kind else ("ringlet", SETTINGS, CONFIG)
    links = [("usr/bin/cqlsh", "ringlet", 0o777, 0)] if kind else []
    blobs = {}

    def blob(data, media_type):
        digest = hashlib.sha256(data).hexdigest()
        blobs[digest] = data
        return {"mediaType": media_type, "digest": f"sha256:{digest}", "size": len(data)}

    with open(ca_bundle, "rb") as file:
        roots = file.read()
    if b"BEGIN CERTIFICATE" not in roots:
        sys.exit("the CA bundle has no certificates")
    with open(binary, "rb") as file:
        layer = tar_of([("usr", None, 0o755, 0), ("usr/bin", None, 0o755, 0), ("usr/bin/ringlet", file.read(), 0o755, 0), *links,
                        ("etc", None, 0o755, 0), ("etc/ssl", None, 0o755, 0), ("etc/ssl/certs", None, 0o755, 0),
                        ("etc/ringlet.toml", settings, 0o644, 0),
                        ("etc/ssl/certs/ca-certificates.crt", roots, 0o644, 0), ("data", None, 0o750, USER)], seconds)
    platform = {"os": "linux", "architecture": "arm" if arch == "armhf" else arch}
    if arch == "armhf":
        platform["variant"] = "v7"
    created = datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
    image = platform | {
        "created": created, "config": run_config, "history": [{"created": created, "created_by": "toolchains/release.sh"}],
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]}}
    config = blob(packed(image), "application/vnd.oci.image.config.v1+json")
    layers = [blob(gzip.compress(layer, 9, mtime=0), "application/vnd.oci.image.layer.v1.tar+gzip")]
    manifest = blob(packed({"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
                            "config": config, "layers": layers}), "application/vnd.oci.image.manifest.v1+json")
    manifest |= {"platform": platform, "annotations": {"org.opencontainers.image.ref.name": version,
                                                       "io.containerd.image.name": f"docker.io/library/{name}:{version}"}}

    def path(of):
        return "blobs/sha256/" + of["digest"].removeprefix("sha256:")

    files = {path({"digest": digest}): data for digest, data in sorted(blobs.items())} | {
        "index.json": packed({"schemaVersion": 2, "manifests": [manifest]}),
        "manifest.json": packed([{"Config": path(config), "RepoTags": [f"{name}:{version}"], "Layers": [path(layers[0])]}]),
        "oci-layout": packed({"imageLayoutVersion": "1.0.0"})}
    folders = [("blobs", None, 0o755, 0), ("blobs/sha256", None, 0o755, 0)]
    with open(out, "wb") as file:
        file.write(tar_of(folders + [(name, data, 0o644, 0) for name, data in files.items()], seconds))


if __name__ == "__main__":
    main(*sys.argv[1:])
