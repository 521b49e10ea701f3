#!/usr/bin/env bash
# hub_setups: a hub manages RINGLET_SETUP_SITES (3) sites, all on nodes of its own.
set -euo pipefail
cd "$(dirname "$0")"
PYTHONPATH=..:../site_access exec python3 -B hub_setups_test.py "$@"
