#!/usr/bin/env bash
# wedged.sh: RINGLET_BINARY recovers a small disk that the previous release's real binary, RINGLET_PREVIOUS (built from the history), filled.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

need python3 python3
RINGLET_PREVIOUS=${RINGLET_PREVIOUS:-$("$here/../releases/build.sh" c8fff28)}
export RINGLET_PREVIOUS RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet}
exec python3 -B "$here/wedged_test.py"
