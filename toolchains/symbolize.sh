#!/usr/bin/env bash
# symbolize.sh SYMBOL_FILE: prints the functions of the last crash report in standard input, innermost first (core/os/crash_report.h).
set -euo pipefail
# shellcheck source=toolchains/lib.sh
source "$(dirname "$0")/lib.sh"

if [ $# -ne 1 ] || [[ $1 == -* ]] || [ -t 0 ]; then die "usage: ringlet log | toolchains/symbolize.sh SYMBOL_FILE"; fi
command -v llvm-symbolizer-19 >/dev/null || install_packages llvm-19
symbols=$(llvm-nm-19 --quiet "$1" | wc -l) || symbols=0
[ "$symbols" -gt 0 ] || die "$1 has no symbols: use the release's file that ends in .symbols"

# A terminal or a mail program may have wrapped the line.
report=$(tr -d '\0' | tr -s '[:space:]>' ' ' | grep -aoE 'build ID [0-9a-f]+; addresses( 0x[0-9a-f]{1,16})*' | tail -n 1) ||
  die "the input contains no crash report: pass the line with its build ID and addresses"
read -r _ _ reported _ addresses <<<"${report/;/}"
own=$(llvm-readelf-19 --notes "$1" 2>/dev/null | sed -n 's/.*Build ID: //p')
[ "$own" = "$reported" ] || die "the report has the build ID $reported, but $1 has $own: use the symbol file of that release and architecture"
[ -n "$addresses" ] || die "the report has no addresses, because the stack could not be followed"

before=0 # the first address is the interrupted instruction, and each other one follows a call
for address in $addresses; do
  say "$address $(llvm-symbolizer-19 --obj="$1" "$(printf '0x%x' $((address - before)))" | sed -n 1p)"
  before=1
done
