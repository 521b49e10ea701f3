#!/usr/bin/env bash
# lint: the linters and type checkers, on the files that are not exempt.
set -euo pipefail
exec "$(dirname "$0")/../tidy/lint/lint.sh"
