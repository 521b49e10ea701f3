#!/usr/bin/env bash
# asan: the unit tests under the address and undefined behaviour sanitizers.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

run_counted tests/spread.py build/asan/unit_tests
report
