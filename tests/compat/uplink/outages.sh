#!/usr/bin/env bash
# outages.sh CASSANDRA_PORT: outages_test.py with the Python driver. It starts a gateway of its own with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
exec "$python" -B -W ignore "$here/outages_test.py" "$@"
