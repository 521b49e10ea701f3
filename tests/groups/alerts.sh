#!/usr/bin/env bash
# alerts: tests/compat/alerts with its slow tests, and RINGLET_ALERT_CYCLES (30) kills.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

export RINGLET_ALERT_CYCLES=${RINGLET_ALERT_CYCLES:-30}
run_counted tests/compat/alerts/run.sh
report
