#!/usr/bin/env bash
# upgrade.sh: a ring of the previous release's real binary, RINGLET_PREVIOUS (built from the history), is upgraded to RINGLET_BINARY under load.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

RINGLET_PREVIOUS=${RINGLET_PREVIOUS:-$("$here/../releases/build.sh" c8fff28)}
export RINGLET_PREVIOUS
python_with "$here/../python/requirements.txt" python
PYTHONPATH=$here/.. exec "$python" -B -W ignore "$here/upgrade_test.py" "$@"
