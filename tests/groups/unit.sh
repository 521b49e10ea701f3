#!/usr/bin/env bash
# unit: tests/unit in the release build.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

run_counted tests/spread.py build/release/unit_tests
report
