# Sourced by tests/groups/*.sh: building, running, counting. A group adds to passed and failed and ends with `report`.

source "$(dirname "${BASH_SOURCE[0]}")/../toolchains/lib.sh"
cd "$root"

# A bare machine's locale is POSIX, in which compilers and drivers of other languages take text for ASCII.
export LC_ALL=C.UTF-8

# The caller's own settings for Ringlet's clients, S3 and systemd must not reach a test, and loopback must not go through a proxy.
unset RINGLET_PROFILE "${!RINGLET_CLI_@}" "${!AWS_@}" NOTIFY_SOCKET WATCHDOG_USEC JOURNAL_STREAM
export no_proxy=localhost,127.0.0.1,127.0.0.0/8,::1${no_proxy:+,$no_proxy}

# Names and lines in sanitizers' reports.
symbolizer=$(command -v llvm-symbolizer-19 || true)
export ASAN_OPTIONS="external_symbolizer_path=$symbolizer:handle_sigill=1" UBSAN_OPTIONS="print_stacktrace=1" \
  TSAN_OPTIONS="external_symbolizer_path=$symbolizer"

# keep_freed_memory: for the simulator, which otherwise spends up to a third of its time on getting the same pages from the kernel again.
keep_freed_memory() { export GLIBC_TUNABLES=glibc.malloc.trim_threshold=268435456:glibc.malloc.mmap_threshold=33554432:glibc.malloc.tcache_count=2000:glibc.malloc.hugetlb=1; }

# The suites of the group `driver`, which need only Python. The group `compat` has the others.
main_suites=(releases kill9 ring_of_three python)

passed=0
failed=0

count() { passed=$((passed + $1)); failed=$((failed + $2)); }

# check SENTENCE COMMAND...: one test.
check() {
  local sentence=$1
  shift
  if "$@"; then count 1 0; else say "FAILED: $sentence"; count 0 1; fi
}

report() {
  say "$passed passed, $failed failed"
  [ "$failed" -eq 0 ]
}

build() { "$root/toolchains/build.sh" "$@"; }

# run_counted COMMAND...: runs it; its last "N passed, N failed" or doctest's summary is added to the counts. A command
# that fails without having counted a failure (a crash, say) is one failure, and so is one that neither ran nor skipped a test.
run_counted() {
  local log status=0 p f skipped
  log=$(mktemp)
  "$@" 2>&1 | tee "$log" || status=1
  read -r p f < <(sed -nE 's/^([0-9]+) passed, ([0-9]+) failed(, [0-9]+ skipped)?$/\1 \2/p;
    s/^\[doctest\] test cases: +[0-9]+ \| +([0-9]+) passed \| +([0-9]+) failed.*/\1 \2/p' "$log" | tail -1) || true
  skipped=$(grep -c '^SKIPPED: ' "$log") || true
  rm -f "$log"
  p=${p:-0} f=${f:-0}
  if [ "$status" -ne 0 ] && [ "$f" -eq 0 ]; then
    say "failed without counting a failure: $*"
    f=1
  elif [ $((p + f + skipped)) -eq 0 ]; then
    say "FAILED: no test ran: $*"
    f=1
  fi
  count "$p" "$f"
}

# files PATTERN...: the files in git's sight that match, one a line.
files() { "$root/toolchains/files.sh" "$@"; }
