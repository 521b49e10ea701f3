#!/usr/bin/env bash
# files.sh [PATTERN...]: lists the project's files that match, one per line, including those that are not committed yet.
# An unpacked source archive has no repository, so git gets an empty one there and still applies .gitignore.
set -euo pipefail
cd "$(dirname "$0")/.."

if [ ! -e .git ]; then
  [ -d build/empty.git ] || git init --quiet --bare build/empty.git
  export GIT_DIR=$PWD/build/empty.git GIT_WORK_TREE=$PWD
fi
git -c core.quotePath=false ls-files --cached --others --exclude-standard -- "$@"
