#!/usr/bin/env bash
# corpora: each fuzzer's corpus under the address and undefined behaviour sanitizers, and random changes of it:
# RINGLET_BAD_INPUTS (250,000) for all fuzzers together. A fuzzer is one test.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

mapfile -t fuzzers < <(files 'tests/fuzz/*_fuzz.cc' | xargs basename -s .cc)
each=$((${RINGLET_BAD_INPUTS:-250000} / (${#fuzzers[@]} - 1) + 1))
logs=build/tests/corpora
rm -rf "$logs"
mkdir -p "$logs"

replay() {
  local name=$1 changes=$each
  [ "$name" != tls_fuzz ] || changes=$((each / 50)) # each input is a handshake
  if "build/asan/$name" "-mutated=$changes" "tests/fuzz/corpus/$name" >"$logs/$name.log" 2>&1; then touch "$logs/$name.passed"; fi
}

for name in "${fuzzers[@]}"; do
  [ "$(jobs -r | wc -l)" -lt "${JOBS:-$(nproc)}" ] || wait -n
  replay "$name" &
done
wait
for name in "${fuzzers[@]}"; do
  if [ -e "$logs/$name.passed" ]; then
    say "$name: $(tail -n 1 "$logs/$name.log")"
    count 1 0
  else
    say "FAILED: $name on tests/fuzz/corpus/$name"
    cat "$logs/$name.log"
    count 0 1
  fi
done
report
