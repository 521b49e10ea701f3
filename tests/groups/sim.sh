#!/usr/bin/env bash
# sim: tests/sim in the release build.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

keep_freed_memory
RINGLET_SINGLY=1 RINGLET_FIGURES=tests/sim/figures.txt run_counted tests/spread.py build/release/sim_tests
report
