#!/usr/bin/env bash
# build.sh BOARD [OUT.img]: an image to write to a card, for one of boards/*.sh, and beside it OUT.update, a signed update for gateways that
# run an earlier one, and OUT.cdx.json, the bill of materials.
# Needs neither root nor mounts; no time and no chance is in their bytes. README.md draws what lies where.
set -euo pipefail
source "$(dirname "$0")/../toolchains/lib.sh"
source "$root/toolchains/private_apt.sh"
cd "$root"

source firmware/debian.sh

# What every image has. A board's file adds to these, and sources one of loaders/.
packages=(busybox-static e2fsck-static ca-certificates cryptsetup-bin wpasupplicant wireless-regdb)
programs=(sbin/cryptsetup sbin/wpa_supplicant usr/bin/wpa_passphrase)
early_modules="squashfs ext4 vfat nls_cp437 nls_ascii"  # the initrd always loads these
disk_modules=                                           # and these if their device is present
# These are loaded on demand from the root: sticks, modems, USB Ethernet, and the ciphers of Wi-Fi and of the data partition.
modules="xhci_pci usb_storage uas sd_mod exfat nls_utf8 cdc_ether cdc_ncm rndis_host r8152 asix ax88179_178a
  mac80211 ccm gcm ctr cmac ghash_generic dm_crypt algif_skcipher xts ecb adiantum chacha_generic nhpoly1305"
device_firmware=()   # patterns below lib/firmware
root_files() { :; }  # root_files TREE: what the board adds to the root file system
boot_files() { :; }  # boot_files INTO: what the board wants on its boot partition, out of $debian

board=${1:-}
[ -f "firmware/boards/$board.sh" ] || die "usage: firmware/build.sh BOARD [OUT.img]; boards: $(cd firmware/boards && echo *.sh | sed 's/\.sh//g')"
image=${2:-build/firmware/ringlet-$board.img}
source "firmware/boards/$board.sh"

SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH LC_ALL=C.UTF-8 TZ=UTC
umask 022
work=build/firmware/$board debian=build/firmware/$board.debian

# What a gateway trusts is the public half of the key that signed its image (toolchains/release.sh signs with the same).
key=${RINGLET_SIGNING_KEY:-build/signing-key.pem}
version=$(sed -n 's/^project(ringlet VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)

all_alike() { find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +; }

make_initrd() {
  local tree=$work/initrd
  mkdir -p "$tree"/{bin,dev,proc,sys,next}
  cp "$debian/bin/busybox" "$tree/bin/"
  install -m 755 firmware/image/initrd "$tree/init"
  cp firmware/image/root/etc/drivers "$tree"
  copy_modules "$tree" "$early_modules $disk_modules"
  module_files "$early_modules" | xargs basename -s .ko | xargs >"$tree/modules"
  for name in awk blockdev dd grep ln modprobe mount reboot rm switch_root usleep; do ln -s busybox "$tree/bin/$name"; done
  ln -s bin "$tree/sbin"
  all_alike "$tree"
  (cd "$tree" && find . -print0 | sort -z | cpio --null --quiet --reproducible -R 0:0 -H newc -o) | lz4 -q -l -9 >"$work/initrd.lz4"
}

make_root() {
  local tree=$work/root
  mkdir -p "$tree"/{bin,sbin,dev,proc,sys,run,data,boot}
  cp -r firmware/image/root/. "$tree"
  cp "$debian/bin/busybox" "$tree/bin/"
  cp "$debian/sbin/e2fsck.static" "$tree/sbin/e2fsck"
  cp "build/$preset/ringlet" "$tree/bin/"
  mkdir -p "$tree/etc/ssl/certs"
  ca_bundle_in "$debian" >"$tree/etc/ssl/certs/ca-certificates.crt"
  say "$board" >"$tree/etc/board"
  say "$version" >"$tree/etc/version"
  say "$SOURCE_DATE_EPOCH" >"$tree/etc/built"
  openssl pkey -in "$key" -pubout -out "$tree/etc/signed-by.pem"
  "$emulator" "$debian/bin/busybox" --list | while read -r name; do
    [ -e "$tree/bin/$name" ] || ln -s busybox "$tree/bin/$name"
  done
  ln -s ../bin/busybox "$tree/sbin/init"
  ln -s ../bin/busybox "$tree/sbin/modprobe"
  ln -s run/media "$tree/media"
  for name in "${programs[@]}"; do copy_program "$tree" "$name"; done
  copy_modules "$tree" "$modules $cipher_modules"
  say "$cipher_modules" >"$tree/etc/cipher-modules"
  copy_device_firmware "$tree"
  root_files "$tree"
  firmware/image/data.sh "$tree/etc/data.img"
  all_alike "$tree"
  mksquashfs "$tree" "$work/root.squashfs" -quiet -no-progress -noappend -all-root -comp zstd -Xcompression-level 9 -reproducible >/dev/null
}

# The slot: the root at its start; behind 64 MiB what the boot loader reads: sizes, kernel, initrd. No file system is needed to boot or to update.
boot_mib=64 slot_mib=96
sectors() { say $((($(stat -c %s "$1") + 511) / 512)); }
append() { dd if="$1" of="$work/slot" bs=4096 seek=$(($(stat -c %s "$work/slot") / 4096)) conv=sync,notrunc status=none; }
# U-Boot stores a CRC-32 with its highest byte first, and compares little-endian words. gzip ends in the same CRC, lowest byte first.
crc_for_u_boot() { gzip -1 <"$1" | tail -c 8 | od -An -tx1 -N4 | tr -d ' '; }
make_slot() {
  packed_kernel >"$work/kernel"
  for part in kernel initrd.lz4; do dd if="$work/$part" bs=4096 conv=sync status=none; done >"$work/kernel-and-initrd"
  cat >"$work/sizes.txt" <<SIZES
kernel_sectors=$(printf %x "$(sectors "$work/kernel")")
initrd_sectors=$(printf %x "$(sectors "$work/initrd.lz4")")
initrd_bytes=$(printf %x "$(stat -c %s "$work/initrd.lz4")")
root_sectors=$(printf %x "$(sectors "$work/root.squashfs")")
root_crc=$(crc_for_u_boot "$work/root.squashfs")
boot_sectors=$(printf %x "$(sectors "$work/kernel-and-initrd")")
boot_crc=$(crc_for_u_boot "$work/kernel-and-initrd")
arguments=$kernel_arguments cryptomgr.notests oops=panic
SIZES
  mkenvimage -s 0x1000 -o "$work/sizes" "$work/sizes.txt"
  cp "$work/root.squashfs" "$work/slot"
  [ "$(stat -c %s "$work/slot")" -le $((boot_mib << 20)) ] || die "the root file system is larger than $boot_mib MiB"
  # Flashed gateways keep their slots, so the largest binary that the tests allow must fit too, even if its growth does not compress.
  local growth=$((binary_bytes_max - $(stat -c %s "build/$preset/ringlet")))
  [ $(($(stat -c %s "$work/slot") + growth)) -le $((boot_mib << 20)) ] ||
    die "with a binary of $binary_bytes_max bytes, the root file system would be larger than $boot_mib MiB: remove modules or device firmware"
  truncate -s ${boot_mib}M "$work/slot"
  for part in sizes kernel-and-initrd; do append "$work/$part"; done
  [ "$(stat -c %s "$work/slot")" -le $((slot_mib << 20)) ] || die "the kernel and initrd are larger than $((slot_mib - boot_mib)) MiB"
}

make_boot() {
  mkdir -p "$work/boot"
  cp firmware/image/boot/README.txt "$work/boot"
  boot_files "$work/boot"
  loader_files "$work/boot"
  all_alike "$work/boot"
  rm -f "$work/boot.fat"
  truncate -s 80M "$work/boot.fat"
  mkfs.fat -F 16 -n RINGLET -i 52494e47 --invariant "$work/boot.fat" >/dev/null
  mcopy -s -m -i "$work/boot.fat" "$work"/boot/* ::
}

toolchains/install.sh firmware arm
toolchains/signing_key.sh "$key"
toolchains/build.sh "$preset" ringlet
rm -rf "$work"
mkdir -p "$work"
say "unpacking Debian's packages"
fetch
say "building the root file system"
make_initrd
make_root
make_slot
make_boot
python3 firmware/image/disk.py "$image" "$work/boot.fat" "$work/slot"
python3 firmware/update.py "$board" "$version" "$SOURCE_DATE_EPOCH" "$key" "$work/slot" "$work/root.squashfs" "${image%.img}.update"
toolchains/sbom.sh "$preset"
python3 firmware/sbom.py "$board" "build/$preset/ringlet.cdx.json" "$debian" "$work/root" "${packages[@]}" >"${image%.img}.cdx.json"
ls -ls "$image" "${image%.img}.update"
