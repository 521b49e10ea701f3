#!/usr/bin/env bash
# planted: mistakes planted in the product, one at a time: which of them the simulator's tests notice.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

keep_freed_memory
run_counted tests/planted.py build/release/planted_tests
report
