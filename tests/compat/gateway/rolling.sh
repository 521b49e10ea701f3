#!/usr/bin/env bash
# rolling.sh: a ring of three gateways' user spaces on a network of their own, updated from the real binary of release
# RINGLET_FROM (17eb2ff). With --hub, they take updates from a hub instead. Needs root.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

: "${RINGLET_FROM:=17eb2ff}"
if [ "${1:-}" = --hub ]; then
  shift
  need tinyproxy tinyproxy-bin
  script=hub_updates_test.py RINGLET_PREVIOUS=
else
  script=rolling_test.py
  RINGLET_PREVIOUS=$("$here/../releases/build.sh" "$RINGLET_FROM")
fi
export RINGLET_FROM RINGLET_PREVIOUS RINGLET_SIGNING_KEY=${RINGLET_SIGNING_KEY:-$root/build/signing-key.pem} RINGLET_GATEWAY_NET=ringlet-gateway-$$
"$root/toolchains/signing_key.sh" "$RINGLET_SIGNING_KEY"
need busybox busybox-static
need e2fsck.static e2fsck-static
python_with "$here/../python/requirements.txt" python

other=ringlet-other-$$
delete_networks() {
  local net
  for net in "$other" "$RINGLET_GATEWAY_NET"-{2,3,4}; do ip netns delete "$net"; done
}
trap delete_networks EXIT
ip netns add "$other"
ip -n "$other" link add lan type bridge
ip -n "$other" address add 10.25.0.1/24 dev lan
ip -n "$other" link set lan up
ip -n "$other" link set lo up
for number in 2 3 4; do
  ip netns add "$RINGLET_GATEWAY_NET-$number"
  ip -n "$other" link add "port$number" type veth peer name eth0 netns "$RINGLET_GATEWAY_NET-$number"
  ip -n "$other" link set "port$number" master lan up
done
PYTHONPATH=$here/..:$here/../rolling ip netns exec "$other" "$python" -B -W ignore "$here/$script" "$@"
