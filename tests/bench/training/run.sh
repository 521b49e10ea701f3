#!/usr/bin/env bash
# run.sh [LOAD...]: builds the preset `training`, runs the loads on it, and writes toolchains/ringlet.profdata.xz.
# If loads are named, only those run again, and the others keep their counts from the last run.
set -euo pipefail
RINGLET_CACHE=$(cd "$(dirname "$0")/../../.." && pwd)/build/training/counts
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../../compat/lib.sh"

"$root/toolchains/build.sh" training ringlet
python_with "$root/tests/compat/python/requirements.txt" python
export RINGLET_BINARY=$root/build/training/ringlet PYTHONPATH=$root/tests/compat:$root/tests/bench
exec "$python" -B -W ignore "$here/train.py" "$@"
