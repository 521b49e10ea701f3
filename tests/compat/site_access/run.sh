#!/usr/bin/env bash
# site_access: what a site's login can reach on the ports of a hub that the suite starts. RINGLET_CROWD (200) sites reconnect together.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

ulimit -n "$(ulimit -Hn)"
PYTHONPATH=$here/..:$here/../limits exec python3 -B "$here/ports_test.py" "$@"
