#!/usr/bin/env bash
# run.sh [ci|deep|release]: sets up, builds and runs the main tests, or another level (tests/README.md). On unchanged sources, `deep` and
# `release` resume with the groups that have not passed.
# run.sh GROUP...: the same for those groups of tests/groups.txt.
# The output ends with the skips, the first failures, each group's counts and times, and the total. Full output: build/tests/GROUP.log.
set -euo pipefail
source "$(dirname "$0")/../toolchains/lib.sh"
cd "$root"

# A background job must not hold apt's lock while a suite waits for it, so a level installs the background jobs' packages first.
case ${1:-main} in
  main) toolchains/install.sh build tests ;;
  ci) toolchains/install.sh build tests ci lint ;;
  deep | release) toolchains/install.sh build tests ci sanitizers release ;;
  *) toolchains/install.sh build tests ci ;;
esac
exec python3 -B tests/schedule.py "$@"
