#!/usr/bin/env bash
# plain_tables.sh [ARGUMENTS]: gets numpy, and runs plain_tables.py with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
# lib.sh changes the directory.
for variable in RINGLET_BINARY RINGLET_BASELINE; do
  [ -z "${!variable:-}" ] || export "$variable=$(realpath "${!variable}")"
done
source "$(dirname "$0")/../compat/lib.sh"

python_with "$here/peers/numpy.txt" numpy
exec "$python" -B -u "$here/plain_tables.py" "$@"
