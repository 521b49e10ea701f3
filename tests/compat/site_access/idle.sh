#!/usr/bin/env bash
# Three sites in network namespaces are idle for RINGLET_IDLE_SECONDS (1800). It needs root.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

need ip iproute2
need iptables iptables
need tinyproxy tinyproxy-bin
PYTHONPATH=$here/.. exec python3 -B "$here/idle_test.py" "$@"
