#!/usr/bin/env bash
# lint.sh [FILE...]: installs the linters, then checks these files, or every file that is not exempt (exempt.txt).
# lint.sh --format: formats the console's modules that are not exempt.
set -euo pipefail
lint=$(cd "$(dirname "$0")" && pwd)
files=()
for file in "$@"; do
  if [ "$file" = --format ]; then files+=("$file"); else files+=("$(realpath -e "$file")"); fi
done
unset RINGLET_CACHE
# shellcheck source=tests/compat/lib.sh
source "$lint/../../compat/lib.sh"

"$root/toolchains/install.sh" lint
python_with "$lint/requirements.txt"
need_node
(
  flock 9
  if stale npm-installed "$lint/package-lock.json"; then
    cp "$lint/package.json" "$lint/package-lock.json" .
    npm ci --no-audit --no-fund --loglevel=error
    fresh npm-installed "$lint/package-lock.json"
  fi
  cmp -s "$lint/eslint.config.mjs" eslint.config.mjs || cp "$lint/eslint.config.mjs" . # its imports resolve from its folder
) 9>npm.lock
"$root/toolchains/sysroot.sh" amd64

cd "$root"
PYTHONPATH=toolchains/unity with_jemalloc python3 tests/tidy/lint/lint.py "${files[@]}"
