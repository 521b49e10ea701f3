#!/usr/bin/env bash
# rolling: `ringlet ring restart` on rings of its own, with RINGLET_BINARY (build/release/ringlet) alone.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
PYTHONPATH=$here/.. exec "$python" -B -W ignore "$here/restart_test.py" "$@"
