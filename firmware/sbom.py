#!/usr/bin/env python3
"""sbom.py BOARD BINARY.cdx.json DEBIAN ROOT PACKAGE...: prints the CycloneDX bill of materials of an image.

It lists the ringlet binary with its libraries, the named packages, and every other package in DEBIAN (debian.sh) that has a file in ROOT.
"""

import json
import sys
from pathlib import Path
from urllib.parse import quote, unquote


def component(package: str, file: str, sha256: str, suite: str) -> dict[str, object]:
    _, version, arch = unquote(file).removesuffix(".deb").split("_")
    return {
        "type": "operating-system" if package.startswith("linux-image") else "library",
        "name": package,
        "version": version,
        "hashes": [{"alg": "SHA-256", "content": sha256}],
        "purl": f"pkg:deb/debian/{package}@{quote(version)}?arch={arch}",
        "properties": [{"name": "ringlet:suite", "value": suite}],
    }


def main(board: str, of_binary: str, debian: str, root: str, *named: str) -> None:
    owners = (line.split(" ", 1) for line in Path(debian, "owners").read_text().splitlines())
    files = {str(path.relative_to(root)) for path in Path(root).rglob("*") if not path.is_symlink() and path.is_file()}
    shipped = {package for package, path in owners if path in files} | set(named)
    packages = (line.split() for line in Path(debian, "packages").read_text().splitlines())
    bill = json.loads(Path(of_binary).read_text())
    binary = bill["metadata"]["component"] | {"components": bill["components"]}
    bill["metadata"]["component"] = {"type": "firmware", "name": f"ringlet-{board}", "version": binary["version"]}
    bill["components"] = [binary, *(component(*package) for package in packages if package[0] in shipped)]
    print(json.dumps(bill, indent=1))


if __name__ == "__main__":
    main(*sys.argv[1:])
