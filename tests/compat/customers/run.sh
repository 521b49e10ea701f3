#!/usr/bin/env bash
# customers: logins and display links that are limited to tag values, on nodes that the suite starts. RINGLET_CUSTOMERS_SEED (1) draws the rows.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
export RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet}
PYTHONPATH=$here/.. exec "$python" -B -W ignore "$here/customers_test.py" "$@"
