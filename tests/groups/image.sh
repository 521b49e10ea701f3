#!/usr/bin/env bash
# image: the firmware's image under QEMU: claimed in a browser, used by a driver, updated, rolled back, and its power cut five times under load.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

export RINGLET_IMAGE=$root/build/firmware/ringlet-qemu-arm64.img RINGLET_SIGNING_KEY=${RINGLET_SIGNING_KEY:-$root/build/signing-key.pem}
firmware/build.sh qemu-arm64 "$RINGLET_IMAGE"
tests/compat/gateway/on_image.sh --prepare
mkdir -p build/tests
tests/compat/gateway/on_image.sh power_cuts >build/tests/power_cuts.log 2>&1 & # an emulator uses one core
run_counted tests/compat/gateway/on_image.sh claimed updates
wait $! && ended=true || ended=false
run_counted bash -c "cat build/tests/power_cuts.log; $ended"
report
