#!/usr/bin/env bash
# build.sh BOARD [OUT.img]: an image to write to a card, for one of boards/*.sh, and beside it OUT.update, a signed update for gateways that
# run an earlier one. Needs neither root nor mounts; no time and no chance is in their bytes. README.md draws what lies where.
set -euo pipefail
source "$(dirname "$0")/../toolchains/lib.sh"
source "$root/toolchains/private_apt.sh"
cd "$root"

packages=(linux-image-arm64 busybox-static e2fsck-static)
components=          # of Debian, beside main
boot_files() { :; }  # boot_files INTO: what the board wants on its boot partition, out of $work/debian

board=${1:-}
[ -f "firmware/boards/$board.sh" ] || die "usage: firmware/build.sh BOARD [OUT.img]; boards: $(cd firmware/boards && echo *.sh | sed 's/\.sh//g')"
image=${2:-build/firmware/ringlet-$board.img}
source "firmware/boards/$board.sh"  # kernel_arguments and early_modules; and what it adds to those three

SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH LC_ALL=C.UTF-8 TZ=UTC
umask 022
work=build/firmware/$board

# What a gateway trusts is the public half of the key that signed its image (toolchains/release.sh signs with the same).
key=${RINGLET_SIGNING_KEY:-build/signing-key.pem}
version=$(sed -n 's/^project(ringlet VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)

# fetch: Debian's packages, unpacked in $work/debian.
fetch() {
  local debs=build/firmware/debs package
  mkdir -p "$debs"
  private_apt_setup arm64 "bookworm $components"
  packages[0]=$(private_apt_resolve_kernel)
  (cd "$debs" && private_apt arm64 download -qq "${packages[@]}")
  for package in "${packages[@]}"; do dpkg -x "$(ls -t "$debs/${package}"_*.deb | head -1)" "$work/debian"; done
  (cd "$work/debian/lib/modules" && release=$(echo *) && cd "$root" && depmod -b "$work/debian" "$release")
  release=$(ls "$work/debian/lib/modules")
}

# The unsigned package of the newest kernel: its modules are the same, and it exists as soon as the source does.
private_apt_resolve_kernel() {
  APT_CONFIG=$root/build/apt/arm64/apt.conf apt-cache depends linux-image-arm64 | sed -n 's/.*Depends: \(linux-image-.*\)$/\1/p' | head -1
}

# copy_modules INTO NAME...: those modules with everything that they need, and a list of them in the order of loading.
copy_modules() {
  local into=$1 module file
  shift
  for module in "$@"; do
    modprobe -d "$work/debian" -S "$release" --show-depends "$module" | sed -n 's/^insmod \([^ ]*\).*/\1/p'
  done | awk '!seen[$0]++' | while read -r file; do
    file=${file#"$work/debian"}
    file=${file#"$root/$work/debian"}
    install -D -m 644 "$work/debian/$file" "$into/$file"
    say "$file"
  done
}

# list_modules TREE: what modprobe needs to know of the modules there.
list_modules() {
  mkdir -p "$1/lib/modules/$release"
  cp "$work/debian/lib/modules/$release"/modules.{order,builtin,builtin.modinfo} "$1/lib/modules/$release/"
  depmod -b "$1" "$release"
  find "$1/lib/modules/$release" -maxdepth 1 -type f ! -name modules.dep -delete
}

all_alike() { find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +; }

make_initrd() {
  local tree=$work/initrd
  mkdir -p "$tree"/{bin,dev,proc,sys,next}
  cp "$work/debian/bin/busybox" "$tree/bin/"
  install -m 755 firmware/image/initrd "$tree/init"
  # shellcheck disable=SC2086  # names, a word each
  copy_modules "$tree" $early_modules | xargs basename -s .ko | xargs >"$tree/modules"
  list_modules "$tree"
  for name in dd ln modprobe mount reboot switch_root usleep; do ln -s busybox "$tree/bin/$name"; done
  all_alike "$tree"
  (cd "$tree" && find . -print0 | sort -z | cpio --null --quiet --reproducible -R 0:0 -H newc -o) | lz4 -q -l -12 >"$work/initrd.lz4"
}

make_root() {
  local tree=$work/root
  mkdir -p "$tree"/{bin,sbin,dev,proc,sys,run,data,boot}
  cp -r firmware/image/root/. "$tree"
  cp "$work/debian/bin/busybox" "$tree/bin/"
  cp "$work/debian/sbin/e2fsck.static" "$tree/sbin/e2fsck"
  cp build/aarch64/ringlet "$tree/bin/"
  mkdir -p "$tree/etc/ssl/certs"
  ca_bundle arm64 >"$tree/etc/ssl/certs/ca-certificates.crt"
  say "$board" >"$tree/etc/board"
  say "$version" >"$tree/etc/version"
  say "$SOURCE_DATE_EPOCH" >"$tree/etc/built"
  openssl pkey -in "$key" -pubout -out "$tree/etc/signed-by.pem"
  qemu-aarch64-static "$work/debian/bin/busybox" --list | while read -r name; do
    [ -e "$tree/bin/$name" ] || ln -s busybox "$tree/bin/$name"
  done
  ln -s ../bin/busybox "$tree/sbin/init"
  list_modules "$tree"
  firmware/image/data.sh "$tree/etc/data.img"
  all_alike "$tree"
  mksquashfs "$tree" "$work/root.squashfs" -quiet -no-progress -noappend -all-root -comp lz4 -Xhc -b 256K -reproducible >/dev/null
}

# The slot: the root at its start; behind 64 MiB what U-Boot reads: sizes, kernel, initrd. No file system is needed to boot or to update.
boot_mib=64 slot_mib=96
sectors() { say $((($(stat -c %s "$1") + 511) / 512)); }
append() { dd if="$1" of="$work/slot" bs=4096 seek=$(($(stat -c %s "$work/slot") / 4096)) conv=sync,notrunc status=none; }
# U-Boot stores a CRC-32 with its highest byte first, and compares little-endian words. gzip ends in the same CRC, lowest byte first.
crc_for_u_boot() { gzip -1 <"$1" | tail -c 8 | od -An -tx1 -N4 | tr -d ' '; }
make_slot() {
  gzip -n <"$work/debian/boot/vmlinuz-$release" >"$work/kernel.gz"
  for part in kernel.gz initrd.lz4; do dd if="$work/$part" bs=4096 conv=sync status=none; done >"$work/kernel-and-initrd"
  cat >"$work/sizes.txt" <<SIZES
kernel_sectors=$(printf %x "$(sectors "$work/kernel.gz")")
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
  truncate -s ${boot_mib}M "$work/slot"
  for part in sizes kernel-and-initrd; do append "$work/$part"; done
  [ "$(stat -c %s "$work/slot")" -le $((slot_mib << 20)) ] || die "the kernel and initrd are larger than $((slot_mib - boot_mib)) MiB"
}

make_boot() {
  mkdir -p "$work/boot"
  cp firmware/image/boot/README.txt "$work/boot"
  boot_files "$work/boot"
  mkimage -A arm64 -T script -C none -n ringlet -d firmware/image/boot.cmd "$work/boot/boot.scr" >/dev/null
  all_alike "$work/boot"
  rm -f "$work/boot.fat"
  truncate -s 32M "$work/boot.fat"
  mkfs.fat -F 16 -n RINGLET -i 52494e47 --invariant "$work/boot.fat" >/dev/null
  mcopy -m -i "$work/boot.fat" "$work"/boot/* ::
}

toolchains/install.sh firmware arm
toolchains/signing_key.sh "$key"
toolchains/build.sh aarch64 ringlet
rm -rf "$work"
mkdir -p "$work"
say "unpacking Debian's kernel and busybox"
fetch
say "building the root file system"
make_initrd
make_root
make_slot
make_boot
python3 firmware/image/disk.py "$image" "$work/boot.fat" "$work/slot"
python3 firmware/update.py "$board" "$version" "$SOURCE_DATE_EPOCH" "$key" "$work/slot" "$work/root.squashfs" "${image%.img}.update"
ls -ls "$image" "${image%.img}.update"
