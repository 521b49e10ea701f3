#!/usr/bin/env python3
"""update.py BOARD VERSION SECONDS KEY.pem SLOT ROOT OUT [FORMATS]: a signed update of the slot's image SLOT, whose file system is ROOT.

core/features/fleet/updates/update_file.h describes the bytes. SECONDS since 1970 is the commit's time, which gateways never go back behind.
FORMATS: the oldest data format that the slot's program reads, and the one that it writes; left out: as this checkout has them.
"""

import hashlib
import os
import pathlib
import re
import subprocess
import sys

BOOT_AT = 64 << 20
TEXT_BYTES, SIGNATURE_BYTES = 4096, 512


def format_version(name):
    header = pathlib.Path(__file__).resolve().parents[1] / "core/catalog/format_version.h"
    return re.search(name + r"\{(\d+)\}", header.read_text()).group(1)


def main(board, version, seconds, key, slot, root, out, formats=None):
    with open(slot, "rb") as file:
        image = file.read()
    parts = [(0, image[:os.path.getsize(root)]), (BOOT_AT, image[BOOT_AT:])]
    lines = ["ringlet-firmware 1", f"board {board}", f"version {version}", f"built {seconds}"]
    first = format_version("kFirstFormat")
    lines += [f"data-formats {formats}"] if formats else [f"data-formats {first} {first}", f"newest-format {format_version('kNewestFormat')}"]
    lines += [f"part {at} {len(data)} {hashlib.sha256(data).hexdigest()}" for at, data in parts]
    text = ("\n".join(lines) + "\n").encode().ljust(TEXT_BYTES, b"\0")
    signature = subprocess.run(["openssl", "dgst", "-sha256", "-sign", key], input=text, stdout=subprocess.PIPE, check=True).stdout
    with open(out, "wb") as file:
        file.write(text + signature.ljust(SIGNATURE_BYTES, b"\0"))
        for _, data in parts:
            file.write(data)


if __name__ == "__main__":
    main(*sys.argv[1:])
