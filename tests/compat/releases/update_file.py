"""The smallest firmware update that a hub offers."""

import hashlib


def unsigned_update():
    """A hub does not check signatures. core/features/fleet/updates/update_file.h describes the bytes."""
    part = b"not a system"
    text = f"ringlet-firmware 1\nboard box\nversion 9.0\nbuilt 1800000000\ndata-formats 1 1\npart 0 {len(part)} {hashlib.sha256(part).hexdigest()}\n"
    return text.encode().ljust(4096, b"\0") + b"s" * 512 + part
