#!/usr/bin/env bash
# boards: the Raspberry Pi image on QEMU's raspi3b, and all tests of the x86-64 image.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

read -ra image_tests <<<"${RINGLET_IMAGE_TESTS:-}"
read -ra site_tests <<<"${RINGLET_SITE_TESTS:-}"
run_counted tests/compat/gateway/device_trees.sh
run_counted tests/compat/gateway/on_image.sh raspberry-pi site serves
firmware/build.sh x86-64
run_counted tests/compat/gateway/on_image.sh x86-64 site "${site_tests[@]}"
RINGLET_KILLS=${RINGLET_KILLS:-50} RINGLET_CUTS=${RINGLET_CUTS:-10} run_counted tests/compat/gateway/on_image.sh x86-64 image "${image_tests[@]}"
report
