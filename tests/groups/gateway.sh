#!/usr/bin/env bash
# gateway: the gateway's user space in namespaces, then the firmware's image under QEMU: claimed, used, its power cut, updated, set up by files.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

export RINGLET_SIGNING_KEY=${RINGLET_SIGNING_KEY:-$root/build/signing-key.pem}
read -ra releases <<<"${RINGLET_UPDATE_FROM:-17eb2ff d7b394f f9065c6 c8fff28}"
read -ra image_tests <<<"${RINGLET_IMAGE_TESTS:-}"
read -ra site_tests <<<"${RINGLET_SITE_TESTS:-}"
build release ringlet
run_counted tests/compat/gateway/user_space.sh
for release in "${releases[@]}"; do RINGLET_FROM=$release run_counted tests/compat/gateway/rolling.sh; done
firmware/build.sh qemu-arm64
RINGLET_PREVIOUS_IMAGE=${RINGLET_PREVIOUS_IMAGE:-$(RINGLET_FROM=${releases[0]} tests/compat/gateway/previous_image.sh)}
export RINGLET_PREVIOUS_IMAGE
RINGLET_KILLS=${RINGLET_KILLS:-200} RINGLET_CUTS=${RINGLET_CUTS:-100} run_counted tests/compat/gateway/on_image.sh qemu-arm64 image "${image_tests[@]}"
for release in "${releases[@]:1}"; do
  RINGLET_PREVIOUS_IMAGE=$(RINGLET_FROM=$release tests/compat/gateway/previous_image.sh)
  run_counted tests/compat/gateway/on_image.sh qemu-arm64 image from_previous_release
done
run_counted tests/compat/gateway/on_image.sh qemu-arm64 site "${site_tests[@]}"
report
