#!/usr/bin/env bash
# setup: the build's scripts with other versions of packages, on imitated hosts. Arguments name single tests.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

for tool in gpg gpg-agent; do command -v "$tool" >/dev/null || install_packages "$tool"; done
PYTHONPATH=tests/compat exec python3 -B tests/compat/setup/setup_test.py "$@"
