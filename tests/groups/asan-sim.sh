#!/usr/bin/env bash
# asan-sim: the simulator's tests under the address and undefined behaviour sanitizers, with some of their seeds.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

run_counted tests/spread.py --few-seeds build/asan/sim_tests
report
