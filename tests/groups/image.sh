#!/usr/bin/env bash
# image: the firmware's image under QEMU: claimed in a browser, used by a driver, updated, rolled back, and its power cut five times under load.
# The x86-64 image is claimed with a stick, encrypted, cut off once and set up from a file; the Raspberry Pi image is checked against its device trees.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

on_image=tests/compat/gateway/on_image.sh
for board in qemu-arm64 x86-64; do
  firmware/build.sh $board
  $on_image $board
done
mkdir -p build/tests
$on_image qemu-arm64 image power_cuts >build/tests/power_cuts.log 2>&1 & # an emulator uses one core
[ "${JOBS:-$(nproc)}" -gt 1 ] || wait $! || true
run_counted $on_image qemu-arm64 image claimed updates
run_counted tests/compat/gateway/device_trees.sh
PYTHONPATH=tests/compat run_counted python3 -B tests/compat/gateway/device_firmware_test.py
run_counted $on_image x86-64 site encrypted_pc
run_counted $on_image x86-64 unattended
wait $! && ended=true || ended=false
run_counted bash -c "cat build/tests/power_cuts.log; $ended"
report
