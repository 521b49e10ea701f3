#!/usr/bin/env bash
# device_trees.sh: builds the Raspberry Pi image and checks it against its device trees.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

/usr/bin/python3 -c 'import libfdt' 2>/dev/null || install_packages python3-libfdt
"$root/firmware/build.sh" raspberry-pi
PYTHONPATH=$here/.. exec /usr/bin/python3 -B "$here/device_tree_test.py"
