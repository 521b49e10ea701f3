#!/usr/bin/env bash
# combined: the combined simulation on all cores, for RINGLET_COMBINED_SECONDS of CPU time, from the seed RINGLET_COMBINED_FIRST on.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

keep_freed_memory
run_counted tests/sim/combined_long.py build/release/sim_tests "${RINGLET_COMBINED_SECONDS:-7200}" "${RINGLET_COMBINED_FIRST:-1}"
report
