#!/usr/bin/env bash
# RINGLET_REAL_SITES (50) sites in network namespaces send to their hub every RINGLET_SEND_SECONDS (120). It needs root.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

need ip iproute2
need iptables iptables
need tinyproxy tinyproxy-bin
PYTHONPATH=$here/.. exec python3 -B "$here/networks_test.py" "$@"
