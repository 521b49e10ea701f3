#!/usr/bin/env bash
# long: tests/sim with RINGLET_LONG=1, which makes its tests run thousands of seeds instead of a handful.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

keep_freed_memory
RINGLET_LONG=1 RINGLET_FIGURES=tests/sim/figures.txt run_counted tests/spread.py build/release/sim_tests
report
