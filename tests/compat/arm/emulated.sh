#!/usr/bin/env bash
# emulated.sh [TEST...]: the Python driver against the release binaries for ARM, which qemu's user mode runs.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

need qemu-arm qemu-user # linked dynamically, so that faketime can tell it another time
need faketime faketime
python_with "$here/../python/requirements.txt" python
exec "$python" -B -W ignore "$here/arm_test.py" "$@"
