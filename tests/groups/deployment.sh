#!/usr/bin/env bash
# deployment: the guide for three servers, rings that dnsmasq renumbers, the Compose file, and the StatefulSet under a real Kubernetes control plane.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

for name in guide renumbering compose kubernetes; do run_counted tests/compat/deployment/long.sh "$name"; done
report
