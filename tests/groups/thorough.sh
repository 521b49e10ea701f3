#!/usr/bin/env bash
# thorough: the repetitions that CI cuts short and that no other long group has.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

RINGLET_SIM_THOROUGH=1 run_counted tests/groups/asan-sim.sh
RINGLET_BAD_INPUTS=${RINGLET_BAD_INPUTS:-1000000} run_counted tests/groups/corpora.sh
RINGLET_LONG=1 run_counted tests/groups/compat.sh cqlsh
report
