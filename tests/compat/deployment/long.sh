#!/usr/bin/env bash
# long.sh guide|renumbering|compose|kubernetes [TEST...]: rings on a private network with dnsmasq. It needs root.
# Compose and Kubernetes come from conda-forge, which needs micromamba. No container engine and no kubelet runs.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

need ip iproute2
need dnsmasq dnsmasq-base
need busybox busybox-static
case $1 in compose | kubernetes) private_tool kubernetes-1.34 kubernetes-server=1.34 kubernetes-client=1.34 etcd docker-compose ;; esac
# With its own process IDs, nothing that a test has started outlives it.
RINGLET_OWN_NETWORK=1 PYTHONPATH=$here/.. exec unshare --net --mount --pid --fork --kill-child --mount-proc python3 -B "$here/$1_test.py" "${@:2}"
