# Sourced by build.sh: unpacks Debian's packages into $debian, and copies programs and kernel modules out of them.
# Each package is the newest of Debian 12 and its security suite. $debian/packages lists them, and $debian/owners their files.
# shellcheck disable=SC2154  # build.sh shares its variables

# resolve_packages: the kernel, $packages and the libraries that they depend on.
resolve_packages() {
  local names
  mapfile -t names < <({
    private_apt_cache "$arch-firmware" depends "linux-image-$arch" | sed -n 's/.*Depends: \(linux-image-.*\)$/\1/p'
    private_apt "$arch-firmware" install --simulate --no-install-recommends "${packages[@]}" | awk '/^Inst z?lib/ {print $2}'
    printf '%s\n' "${packages[@]}"
  } | sort -u)
  private_apt_resolve "$arch-firmware" "${names[@]/%//bookworm}"
}

fetch() {
  local debs=build/firmware/debs resolved package file
  mkdir -p "$debs"
  private_apt_setup "$arch-firmware" "bookworm non-free-firmware" "bookworm-security non-free-firmware"
  resolved=$(resolve_packages)
  if [ "$resolved" != "$(cat "$debian/packages" 2>/dev/null)" ]; then
    private_apt_download "$arch-firmware" "$debs" <<<"$resolved"
    rm -rf "$debian"
    mkdir -p "$debian"
    while read -r package file _; do
      dpkg-deb -X "$debs/$file" "$debian" | sed "s|^\./|$package |"
    done <<<"$resolved" >"$debian/owners"
    depmod -b "$debian" "$(ls "$debian/lib/modules")"
    say "$resolved" >"$debian/packages"
  fi
  release=$(ls "$debian/lib/modules")
}

# copy_program TREE PATH: with the shared libraries that it needs, and its dynamic loader.
copy_program() {
  local library interpreter
  [ ! -e "$1/$2" ] || return 0
  install -D "$debian/$2" "$1/$2"
  for library in $(readelf -d "$1/$2" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
    copy_program "$1" "$(cd "$debian" && find {,usr/}lib/*-linux-gnu -maxdepth 1 -name "$library")"
  done
  interpreter=$(readelf -l "$1/$2" | sed -n 's/.*interpreter: \(.*\)\]/\1/p')
  [ -z "$interpreter" ] || { mkdir -p "$1${interpreter%/*}" && cp -P "$debian$interpreter" "$1$interpreter"; }
}

copy_device_firmware() {
  local tree=$PWD/$1 file
  mkdir -p "$tree/lib/firmware"
  for file in regulatory.db regulatory.db.p7s; do cp "$debian/lib/firmware/$file-debian" "$tree/lib/firmware/$file"; done
  # shellcheck disable=SC2068  # patterns
  [ ${#device_firmware[@]} -eq 0 ] || (cd "$debian/lib/firmware" && cp -L --parents ${device_firmware[@]} "$tree/lib/firmware")
}

# module_files NAMES: those modules and all that they need, in the order of loading. Fails if the kernel lacks one.
module_files() {
  xargs modprobe -C /dev/null -d "$debian" -S "$release" --show-depends -a <<<"$1" |
    sed -n 's|^insmod .*/\(lib/modules/[^ ]*\).*|\1|p' | awk '!seen[$0]++'
}

# copy_modules TREE NAMES: with the two indexes that BusyBox's modprobe reads.
copy_modules() {
  local tree=$PWD/$1
  module_files "$2" | (cd "$debian" && xargs cp --parents -t "$tree" "lib/modules/$release"/modules.{order,builtin,builtin.modinfo})
  depmod -b "$tree" "$release"
  find "$tree/lib/modules/$release" -maxdepth 1 -type f ! -name modules.dep ! -name modules.alias -delete
}
