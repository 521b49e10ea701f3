# Sourced by build.sh for 64-bit ARM boards, on which U-Boot runs image/boot.cmd.
# shellcheck disable=SC2034,SC2154  # build.sh shares its variables
arch=arm64 preset=aarch64 emulator=qemu-aarch64-static
cipher_modules="aes_ce_blk chacha_neon nhpoly1305_neon"

packed_kernel() { gzip -n <"$debian/boot/vmlinuz-$release"; }

loader_files() { mkimage -A arm64 -T script -C none -n ringlet -d firmware/image/boot.cmd "$1/boot.scr" >/dev/null; }
