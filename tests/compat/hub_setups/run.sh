#!/usr/bin/env bash
# hub_setups: a hub manages RINGLET_SETUP_SITES (3) sites, all on nodes of its own.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/compat/ingest/programs.sh
source "$here/../ingest/programs.sh"

need_mosquitto
export PATH=$PWD:$PATH
if [ $# -gt 0 ]; then # the group fleet
  RINGLET_0_4=$("$here/../releases/unpack.sh" 17eb2ff)
  export RINGLET_0_4
fi
cd "$here"
PYTHONPATH=..:../site_access exec python3 -B hub_setups_test.py "$@"
