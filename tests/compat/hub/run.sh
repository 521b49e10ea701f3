#!/usr/bin/env bash
# hub: `ringlet site` and `ringlet hub` on nodes of its own, over TLS. Sites and hubs also meet those of the last release, if the
# folder RINGLET_RELEASES (../shared/data/releases) has its published binary.
set -euo pipefail
cd "$(dirname "$0")"
RINGLET_PREVIOUS=$(../releases/unpack.sh 17eb2ff)
export RINGLET_PREVIOUS
PYTHONPATH=.. exec python3 -B hub_test.py "$@"
