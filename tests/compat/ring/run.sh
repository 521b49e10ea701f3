#!/usr/bin/env bash
# ring: nodes as processes, which one command each makes a ring of, and the Python driver as it comes. It starts nodes of its own with
# RINGLET_BINARY (build/release/ringlet). RINGLET_SEED repeats what was broken, RINGLET_RING_SECONDS goes on breaking for so long.
# RINGLET_RING_SUITE=corruption runs corruption_test.py instead of the others.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
need_go
need ip iproute2
need iptables iptables
need mkfs.ext4 e2fsprogs
mkdir -p "$root/build/cache/ring"
export RINGLET_JUDGE=$root/build/cache/ring/judge RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet}
(cd "$here/judge" && go build -o "$RINGLET_JUDGE" .)

# In a network and with mounts of its own, where the machine allows it, cables can be cut and disks be full, and nothing of it is left behind.
tests=("$python" -B -W ignore "$here/${RINGLET_RING_SUITE:-ring}_test.py" "$@")
if unshare --net --mount ip link set lo up 2>/dev/null; then
  RINGLET_OWN_NETWORK=1 exec unshare --net --mount bash -c 'ip link set lo up && exec "$@"' ring "${tests[@]}"
fi
exec "${tests[@]}"
