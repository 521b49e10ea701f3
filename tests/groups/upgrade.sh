#!/usr/bin/env bash
# upgrade: three nodes of the previous release are upgraded, taken back, finalized and restarted, under QUORUM, conditional and counter load.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

run_counted tests/compat/rolling/upgrade.sh
report
