#!/usr/bin/env bash
# driver: the suites of tests/compat that belong to the main level.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

exec tests/groups/compat.sh "${main_suites[@]}"
