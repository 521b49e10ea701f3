#!/usr/bin/env bash
# idle-sites: the traffic of idle sites behind NAT and tinyproxy.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

run_counted tests/compat/site_access/idle.sh
report
