#!/usr/bin/env bash
# armhf: the 32-bit ARM binary that ships, under qemu's user mode: what it promises as a file, and a driver. For both ARM targets, the
# unit tests of what an architecture can change, or with RINGLET_LONG=1 all unit tests.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

"$root/toolchains/install.sh" arm
tests=portable_tests
if [ -n "${RINGLET_LONG:-}" ]; then tests=unit_tests; else export RINGLET_HANG_SECONDS=300; fi
for pair in aarch64:qemu-aarch64-static armhf:qemu-arm-static; do
  preset=${pair%%:*}
  [ -z "${RINGLET_LONG:-}" ] || build "$preset" unit_tests
  run_counted tests/spread.py "${pair##*:}" "build/$preset/$tests"
done
run_counted tests/groups/binary.sh armhf qemu-arm-static
run_counted tests/compat/arm/emulated.sh
report
