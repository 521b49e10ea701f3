#!/usr/bin/env bash
# upgrade: three nodes of each earlier release are upgraded, taken back, finalized and restarted, under QUORUM, conditional and counter load.
# A node whose small disk release c8fff28 filled with its commit log recovers.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

for release in c8fff28 f9065c6 d7b394f 17eb2ff; do
  say "== from $release"
  RINGLET_FROM=$release run_counted tests/compat/rolling/upgrade.sh
done
run_counted tests/compat/limits/wedged.sh
report
