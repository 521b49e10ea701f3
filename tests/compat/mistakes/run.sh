#!/usr/bin/env bash
# mistakes: commands do their whole job or say that they did not, a mistake can be undone, and a dead box can be replaced.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
need mosquitto_pub mosquitto-clients
RINGLET_PREVIOUS=$("$here/../releases/unpack.sh" d7b394f)
export RINGLET_PREVIOUS PYTHONPATH=$here/..:$here/../backup:$here/../alerts
exec "$python" -B -W ignore "$here/mistakes_test.py" "$@"
