#!/usr/bin/env bash
# corruption: tests/compat/ring/corruption_test.py for RINGLET_CORRUPTION_SECONDS (1800): three nodes, whose files are corrupted in turn.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

RINGLET_RING_SUITE=corruption RINGLET_CORRUPTION_SECONDS=${RINGLET_CORRUPTION_SECONDS:-1800} run_counted tests/compat/ring/run.sh
report
