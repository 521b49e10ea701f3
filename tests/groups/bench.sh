#!/usr/bin/env bash
# bench: tests/bench/run.sh, which prints numbers and ends with "N passed, N failed" for the goals it holds.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

run_counted tests/bench/run.sh --seconds "${RINGLET_SECONDS:-0.5}" --rounds "${RINGLET_ROUNDS:-15}"
report
