#!/usr/bin/env bash
# upgrade.sh: a ring of the real binary of release RINGLET_FROM (17eb2ff) is upgraded to RINGLET_BINARY under load.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

: "${RINGLET_FROM:=17eb2ff}"
RINGLET_PREVIOUS=$("$here/../releases/build.sh" "$RINGLET_FROM")
export RINGLET_FROM RINGLET_PREVIOUS
python_with "$here/../python/requirements.txt" python
PYTHONPATH=$here/.. exec "$python" -B -W ignore "$here/upgrade_test.py" "$@"
