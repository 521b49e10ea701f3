#!/usr/bin/env bash
# arm: the arm64 binary under qemu's user mode: what it promises as a file, and a driver.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

"$root/toolchains/install.sh" arm
run_counted tests/groups/binary.sh aarch64 qemu-aarch64-static
run_counted tests/compat/arm/emulated.sh arm64 arm64_crash
report
