#!/usr/bin/env bash
# compat.sh [CLIENT...]: tests/compat/CLIENT/run.sh for these clients, or for all outside the main level, against a fresh node of the release build.
#
# A suite finds the node at RINGLET_HOST, RINGLET_PORT and RINGLET_HTTP_PORT, restarts it with `bash -c "$RINGLET_RESTART"`,
# trusts RINGLET_CA where it speaks TLS, keeps its downloads in RINGLET_CACHE, and ends with "N passed, N failed".
# A file `flags` beside its run.sh has further flags for that node.
# Several suites run two at a time, since they wait more than they compute; what each says is printed when it has ended.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

at_a_time=2
slowest=(ring console releases_extended ingest rust package limits cli rolling manual java) # they start first, so that no long suite ends the group alone
logs=$root/build/tests/compat
mkdir -p "$logs"

free_port() { tests/compat/free_port.py; }

run_suite() {
  local client=$1 dir=$logs/$1/node
  rm -rf "$dir" "$dir".*
  mkdir -p "$(dirname "$dir")" "$root/build/cache/$client"
  export RINGLET_HOST=127.0.0.1 RINGLET_PORT RINGLET_HTTP_PORT
  RINGLET_PORT=$(free_port)
  RINGLET_HTTP_PORT=$RINGLET_PORT
  while [ "$RINGLET_HTTP_PORT" = "$RINGLET_PORT" ]; do RINGLET_HTTP_PORT=$(free_port); done
  export RINGLET_RESTART="'$root/toolchains/node.sh' restart '$dir'" RINGLET_CACHE=$root/build/cache/$client
  export RINGLET_CA=$dir/certs/ca.pem
  if [ -f "tests/compat/$client/flags" ]; then export RINGLET_FLAGS="$(<"tests/compat/$client/flags")"; fi
  # shellcheck disable=SC2064  # this suite's folder
  trap "'$root/toolchains/node.sh' stop '$dir'" EXIT
  say "== $client"
  if ! "$root/toolchains/node.sh" start "$dir" "$RINGLET_PORT" "$RINGLET_HTTP_PORT"; then count 0 1; return; fi
  run_counted "tests/compat/$client/run.sh"
  "$root/toolchains/node.sh" stop "$dir" || count 0 1
}

run_beside_others() {
  local started=$SECONDS
  # Who fails without having counted a failure is one.
  tests/groups/compat.sh "$1" >"$logs/$1.log" 2>&1 ||
    tail -n 1 "$logs/$1.log" | grep -qE '^[0-9]+ passed, [1-9][0-9]* failed$' ||
    printf '\n0 passed, 1 failed\n' >>"$logs/$1.log"
  say "($1 took $((SECONDS - started)) s)" >>"$logs/$1.log"
  flock "$logs" cat "$logs/$1.log"
}

if [ $# -eq 0 ]; then
  mapfile -t suites < <({ printf '%s\n' "${slowest[@]}"; files 'tests/compat/*/run.sh' | cut -d/ -f3; } | awk '!seen[$0]++' |
    grep -vxF "${main_suites[@]/#/-e}")
  set -- "${suites[@]}"
fi
if [ $# -eq 1 ]; then
  run_suite "$1"
else
  for client in "$@"; do
    [ "$(jobs -r | wc -l)" -lt "$at_a_time" ] || wait -n
    run_beside_others "$client" &
  done
  wait
  for client in "$@"; do
    read -r p _ f _ < <(tail -n 2 "$logs/$client.log")
    count "$p" "$f"
    [ "$f" -eq 0 ] || say "FAILED: the suite $client; its output is in build/tests/compat/$client.log"
  done
  say "the suites' times:" "$(for client in "$@"; do tail -n 1 "$logs/$client.log"; done | tr -d '()' | sort -rn -k 3 | sed 's/ took//' | paste -sd,)"
fi
report
