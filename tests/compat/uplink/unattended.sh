#!/usr/bin/env bash
# unattended.sh TARGET_PORT: unattended_test.py with the Python driver, in a mount namespace of its own, where it mounts the gateway's disk.
# The target is any CQL server on RINGLET_HOST (127.0.0.1) that has no keyspace `plant`. RINGLET_BINARY (build/release/ringlet) is the gateway.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

need "qemu-$(uname -m)" qemu-user # linked dynamically, so that faketime can give it another time
need faketime faketime
python_with "$here/../python/requirements.txt" python
private=(unshare --mount)
[ "$(id -u)" = 0 ] || private+=(--map-root-user)
"${private[@]}" true 2>/dev/null || private=()
RINGLET_OWN_MOUNTS=${#private[@]} exec "${private[@]}" "$python" -B -W ignore "$here/unattended_test.py" "$@"
