#!/usr/bin/env bash
# upgrade: three nodes of the previous release are upgraded, taken back, finalized and restarted, under QUORUM, conditional and counter load.
# A node whose small disk the previous release filled with its commit log recovers.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

run_counted tests/compat/rolling/upgrade.sh
run_counted tests/compat/limits/wedged.sh
report
