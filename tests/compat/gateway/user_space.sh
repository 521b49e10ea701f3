#!/usr/bin/env bash
# user_space.sh: the gateway's user space in namespaces of this machine, in seconds and with this machine's own binary, as another machine of its
# network sees it. Needs root.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

export RINGLET_SIGNING_KEY=${RINGLET_SIGNING_KEY:-$root/build/signing-key.pem} RINGLET_GATEWAY_NET=ringlet-gateway-$$
"$root/toolchains/signing_key.sh" "$RINGLET_SIGNING_KEY"
need busybox busybox-static
need e2fsck.static e2fsck-static
python_with "$here/../python/requirements.txt" python
RINGLET_CACHE=$root/build/cache/console "$here/../console/run.sh" --version >/dev/null # installs the browser while the network is reachable

other=ringlet-other-$$
trap 'ip netns delete "$other"; ip netns delete "$RINGLET_GATEWAY_NET"' EXIT
ip netns add "$other"
ip netns add "$RINGLET_GATEWAY_NET"
ip -n "$other" link add lan type veth peer name eth0 netns "$RINGLET_GATEWAY_NET"
ip -n "$other" address add 10.25.0.1/24 dev lan
ip -n "$other" address add 10.25.0.10/24 dev lan
ip -n "$other" link set lan up
ip -n "$other" link set lo up
ip -n "$other" route add 224.0.0.0/4 dev lan
PYTHONPATH=$here/.. ip netns exec "$other" "$python" -B -W ignore "$here/user_space_test.py" "$@"
