#!/usr/bin/env bash
# fuzz: each fuzzer for RINGLET_FUZZ_SECONDS (600), one on each core, starting from its corpus; what it finds is left in build/fuzz/found.
# RINGLET_FUZZER names one fuzzer to run alone.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

seconds=${RINGLET_FUZZ_SECONDS:-600}
sources=$(files "tests/fuzz/${RINGLET_FUZZER:-*_fuzz}.cc")
[ -n "$sources" ] || die "FAILED: tests/fuzz has no fuzzer of that name"
names=$(xargs basename -s .cc <<<"$sources")
logs=build/tests/fuzz
rm -rf "$logs"
mkdir -p "$logs"

fuzz() {
  mkdir -p "build/fuzz/found/$1"
  if "build/fuzz/$1" -max_total_time="$seconds" -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 \
    -artifact_prefix="build/fuzz/found/$1-" "build/fuzz/found/$1" "tests/fuzz/corpus/$1" >"$logs/$1.log" 2>&1; then
    touch "$logs/$1.passed"
    say "$1: $(grep -a '^Done' "$logs/$1.log")"
  fi
}

for name in $names; do
  [ "$(jobs -r | wc -l)" -lt "${JOBS:-$(nproc)}" ] || wait -n
  fuzz "$name" &
done
wait
for name in $names; do
  if [ -e "$logs/$name.passed" ]; then
    count 1 0
  else
    say "FAILED: $name; the input is in build/fuzz/found/$name-*, and the report in $logs/$name.log"
    grep -av '^#[0-9]' "$logs/$name.log" | tail -n 200
    count 0 1
  fi
done
report
