#!/usr/bin/env bash
# setup: the build's scripts with other versions of packages, on imitated hosts. Arguments name single tests.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

PYTHONPATH=tests/compat exec python3 -B tests/compat/setup/setup_test.py "$@"
