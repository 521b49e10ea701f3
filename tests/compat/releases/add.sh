#!/usr/bin/env bash
# add.sh RELEASE [SCENE...]: lets a release of releases.txt write its fixtures into tests/golden/releases/RELEASE.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

binary=$("$here/build.sh" "${1:-}")
python_with "$here/requirements.txt"
PYTHONPATH=$here/.. exec "$python" -B -W ignore "$here/record.py" "$binary" "$@"
