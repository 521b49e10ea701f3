#!/usr/bin/env bash
# openapi: tests/compat/openapi with RINGLET_API_EXAMPLES (200) random requests for each route.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

export RINGLET_API_EXAMPLES=${RINGLET_API_EXAMPLES:-200}
run_counted tests/compat/openapi/run.sh
report
