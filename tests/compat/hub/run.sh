#!/usr/bin/env bash
# hub: `ringlet site` and `ringlet hub` on nodes of its own, over TLS.
set -euo pipefail
cd "$(dirname "$0")"
PYTHONPATH=.. exec python3 -B hub_test.py "$@"
