#!/usr/bin/env bash
# deployment: identical nodes form a ring, with settings from the environment and mounted secrets. long.sh has the slower tests.
set -euo pipefail
cd "$(dirname "$0")"
export PYTHONPATH=..
private=(unshare --net --mount)
[ "$(id -u)" = 0 ] || private+=(--map-root-user)
"${private[@]}" ip link set lo up 2>/dev/null || RINGLET_OWN_NETWORK='' exec python3 -B identical_test.py "$@"
RINGLET_OWN_NETWORK=1 exec "${private[@]}" sh -c 'ip link set lo up && exec "$@"' sh python3 -B identical_test.py "$@"
