#!/usr/bin/env bash
# thorough: the repetitions that the other levels cut short and that no other long group has.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

RINGLET_SEED_STRIDE=3 RINGLET_CUT_STRIDE=1 run_counted tests/groups/asan-sim.sh
RINGLET_BAD_INPUTS=${RINGLET_BAD_INPUTS:-1000000} run_counted tests/groups/corpora.sh
RINGLET_LONG=1 run_counted tests/groups/compat.sh cqlsh
RINGLET_LONG=1 run_counted tests/groups/setup.sh mbedtls_from_source
report
