# Sourced by build.sh for x86-64 machines, whose UEFI firmware runs image/uefi_loader.c.
# shellcheck disable=SC2034,SC2154  # build.sh shares its variables
arch=amd64 preset=$(preset_of amd64) emulator=qemu-x86_64-static
cipher_modules="aesni_intel chacha_x86_64 nhpoly1305_sse2"
packages+=(gnu-efi)

packed_kernel() { cat "$debian/boot/vmlinuz-$release"; }

loader_files() {
  mkdir -p "$1/EFI/BOOT"
  clang-19 --target=x86_64-unknown-windows -std=c17 -Os -Wall -Wextra -Werror -ffreestanding -mno-red-zone -mno-stack-arg-probe \
    -isystem "$debian/usr/include/efi" -isystem "$debian/usr/include/efi/x86_64" -c firmware/image/uefi_loader.c -o "$work/loader.o"
  lld-link-19 -subsystem:efi_application -entry:efi_main -nodefaultlib -timestamp:0 "-out:$1/EFI/BOOT/BOOTX64.EFI" "$work/loader.o"
}
