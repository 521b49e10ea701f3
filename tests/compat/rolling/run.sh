#!/usr/bin/env bash
# rolling: `ringlet ring restart` on rings of its own, with RINGLET_BINARY (build/release/ringlet), and a short upgrade from the last
# release's published binary, if the folder RINGLET_RELEASES (../shared/data/releases) has it.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

RINGLET_PREVIOUS=$("$here/../releases/unpack.sh" 17eb2ff)
export RINGLET_PREVIOUS
python_with "$here/../python/requirements.txt" python
PYTHONPATH=$here/.. exec "$python" -B -W ignore "$here/restart_test.py" "$@"
