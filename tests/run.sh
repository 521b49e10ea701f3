#!/usr/bin/env bash
# run.sh [GROUP...]: sets up, builds and runs those groups of tests/groups.txt, by default all that belong in CI (tests/schedule.py).
# run.sh release: a short form of every long group (tests/release.txt). On unchanged sources it resumes with the groups that have not passed.
# The output ends with the skips, the first failures, each group's counts and times, and the total. Full output: build/tests/GROUP.log.
set -euo pipefail
source "$(dirname "$0")/../toolchains/lib.sh"
cd "$root"

# A background job must not hold apt's lock while a suite waits for it, so CI installs the background jobs' packages first.
case ${1:-} in
  "") toolchains/install.sh build tests sanitizers unity lint ;;
  release) toolchains/install.sh build tests sanitizers unity lint release ;;
  *) toolchains/install.sh build tests ;;
esac
exec python3 -B tests/schedule.py "$@"
