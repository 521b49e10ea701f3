#!/usr/bin/env bash
# The speed of an encrypted gateway's two ciphers on this x86-64 machine, in user space, per CPU-second and with sectors of 512 bytes.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../../compat/lib.sh"
need_go

xts() { openssl speed -mr -bytes 512 -evp aes-256-xts 2>/dev/null | awk -F: -v name="$1" '$1 == "+F" {printf "%s: %.0f MB/s\n", name, $4 / 1e6}'; }
xts "AES-256-XTS"
OPENSSL_ia32cap='~0x200000200000000' xts "AES-256-XTS without AES instructions"
cd "$here"
GODEBUG=cpu.aes=off go run .
