#!/usr/bin/env bash
# ring_of_three: the basic test of the suite `ring`, without the root and the Go that its other tests need.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
exec "$python" -B -W ignore "$here/../ring/ring_test.py" ring_of_three
