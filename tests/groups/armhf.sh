#!/usr/bin/env bash
# armhf: the 32-bit ARM binary that ships, under qemu's user mode: what it promises as a file, and a driver.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

"$root/toolchains/install.sh" arm
run_counted tests/groups/binary.sh armhf qemu-arm-static
RINGLET_ARMHF=armhf run_counted tests/compat/arm/emulated.sh
report
