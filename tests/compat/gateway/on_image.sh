#!/usr/bin/env bash
# on_image.sh [TEST...]: the tests on the image RINGLET_IMAGE, whose updates RINGLET_SIGNING_KEY signs. --prepare only installs what they need.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

need qemu-system-aarch64 qemu-system-arm
python_with "$here/../python/requirements.txt" python
[ "${1:-}" != --prepare ] || exit 0
exec "$python" -B -W ignore "$here/image_test.py" "$@"
