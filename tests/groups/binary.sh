#!/usr/bin/env bash
# binary.sh [PRESET EMULATOR]: what build/release/ringlet, or that of another architecture, promises as a file: static, stripped, small, and it says what it is.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

preset=${1:-release} emulator=${2:-env}
binary=build/$preset/ringlet
case $(arch_of "$preset") in arm64) target=aarch64- ;; armhf) target=arm- ;; *) target=x86_64- ;; esac

has_section() { llvm-readelf-19 --section-headers --program-headers --dynamic "$binary" | grep -E "$1" >/dev/null; }
is_static() { ! has_section 'INTERP|NEEDED'; }
is_relocatable() { has_section 'file type is DYN'; }
# The C library has both functions in any case, so this looks at our own code.
is_hardened() { [ "$(llvm-nm-19 -uj --quiet "build/$preset"/libringlet_*.a | sort -u | grep -cxE '__stack_chk_fail|__memcpy_chk')" -eq 2 ]; }
is_stripped() { ! has_section '\.symtab|\.debug_'; }
is_small() { say "$binary: $(stat -c %s "$binary") bytes"; [ "$(stat -c %s "$binary")" -le "$binary_bytes_max" ]; }
is_of_this_commit() { "$emulator" "$binary" --version | grep -q "^commit $(git describe --always --abbrev=12 --exclude='*')"; }
names_target_and_compiler() { "$emulator" "$binary" --version | grep -c -E "^(ringlet [0-9]|target $target|compiler clang 19)" | grep -qx 3; }
refuses_wrong_usage() { local status=0; "$emulator" "$binary" --no-such-flag >/dev/null 2>&1 || status=$?; [ "$status" -eq 2 ]; }
# A `ringlet` of the shell stands in for a node on another address.
completes_tables_of_the_named_node() {
  bash -c 'source <("$0" "$1" completion bash)
    ringlet() { [ "$*" != "tables --names --host 127.0.0.2:81" ] || echo there.it_is; }
    COMP_LINE="ringlet flush --host 127.0.0.2:81 " COMP_WORDS=(ringlet flush --host 127.0.0.2 : 81 "") COMP_CWORD=6
    _ringlet
    [ "${COMPREPLY[*]}" = there.it_is ]' "$emulator" "$binary"
}

# Twice, for the same bytes; then each archive of the sysroot that the linker took something of must be in it.
lists_what_is_linked_in() {
  local list=$binary.cdx.json first archive
  toolchains/sbom.sh "$preset" && first=$(sha256sum "$list") && toolchains/sbom.sh "$preset" || return 1
  [ "$(sha256sum "$list")" = "$first" ] || { say "another list from the same binary"; return 1; }
  for archive in $(awk 'NR > 1 && $2 > 0 && $3 !~ "libringlet_" {sub(".*/", "", $3); print $3}' "$binary.archives"); do
    tr '" ' '\n' <"$list" | grep -xF "$archive" >/dev/null || { say "$list does not name $archive"; return 1; }
  done
  grep -q '"name": "lz4"' "$list" && grep -q '"name": "tzdata"' "$list" && python3 -m json.tool "$list" >/dev/null
}

check "the binary is static" is_static
[ "$target" = arm- ] || check "the binary is loaded at a random address" is_relocatable
check "the binary has the stack protector and _FORTIFY_SOURCE" is_hardened
check "the binary is stripped" is_stripped
check "the binary is at most $binary_bytes_max bytes" is_small
check "--version tells the commit" is_of_this_commit
check "--version tells version, target and compiler" names_target_and_compiler
check "wrong usage exits with 2" refuses_wrong_usage
check "ringlet.cdx.json lists every library that is linked in" lists_what_is_linked_in
check "completion asks the node that --host names for its tables" completes_tables_of_the_named_node
report
