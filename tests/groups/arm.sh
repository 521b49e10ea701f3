#!/usr/bin/env bash
# arm: the binaries for both ARM targets under qemu's user mode: what they promise as files, a driver, and the unit tests of what an
# architecture can change. With RINGLET_LONG=1 all unit tests. The 32-bit binary is optimised only in part here; armhf.sh tests the shipped one.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

"$root/toolchains/install.sh" arm
tests=portable_tests
if [ -n "${RINGLET_LONG:-}" ]; then tests=unit_tests; else export RINGLET_HANG_SECONDS=300; fi
for pair in aarch64:qemu-aarch64-static armhf-quick:qemu-arm-static; do
  preset=${pair%%:*}
  [ -z "${RINGLET_LONG:-}" ] || build "$preset" unit_tests
  run_counted tests/spread.py "${pair##*:}" "build/$preset/$tests"
done
run_counted tests/groups/binary.sh aarch64 qemu-aarch64-static
RINGLET_ARMHF=armhf-quick run_counted tests/compat/arm/emulated.sh
report
