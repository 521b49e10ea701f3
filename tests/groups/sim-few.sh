#!/usr/bin/env bash
# sim-few: every test of tests/sim in the release build, with few seeds.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

keep_freed_memory
RINGLET_SINGLY=1 run_counted tests/spread.py --few-seeds build/release/sim_tests
report
