#!/usr/bin/env bash
# releases: RINGLET_BINARY (build/release/ringlet) opens what each earlier release stored (tests/golden/releases). It starts nodes of
# its own and needs no old binary. Arguments name single tests.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/requirements.txt"
PYTHONPATH=$here/.. exec "$python" -B -W ignore "$here/releases_test.py" "$@"
