#!/usr/bin/env bash
# stand_in: Ringlet in place of Cassandra in a test suite: the image for tests, --strict-cassandra, Snappy and the manual's fixture.
# With --cassandra HOST PORT, it checks the lists of statements against that Apache Cassandra instead.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
[ "${1:-}" != --cassandra ] || exec "$python" -B -W ignore "$here/statements.py" "${@:2}"
export PYTHONPATH=$here/..:$here/../deployment:$here/../limits
private=(unshare --net --mount)
[ "$(id -u)" = 0 ] || private+=(--map-root-user)
"${private[@]}" ip link set lo up 2>/dev/null || RINGLET_OWN_NETWORK='' exec "$python" -B -W ignore "$here/stand_in_test.py" "$@"
RINGLET_OWN_NETWORK=1 exec "${private[@]}" sh -c 'ip link set lo up && exec "$@"' sh "$python" -B -W ignore "$here/stand_in_test.py" "$@"
