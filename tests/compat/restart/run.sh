#!/usr/bin/env bash
# restart: how long a node takes from kill -9 to its first answer, with 64 MiB in its log. It starts a node of its own with RINGLET_BINARY
# (build/release/ringlet), RINGLET_RESTARTS times (3).
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

exec python3 -B "$here/restart_test.py"
